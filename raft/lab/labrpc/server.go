package labrpc

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"tabraft/raft/lab/labgob"
)

// A Server is a set of services under one name, for example a Raft and the key/value service above
// it.
type Server struct {
	mu       sync.Mutex
	services map[string]*Service
	count    atomic.Int64
}

// MakeServer returns a server without services.
func MakeServer() *Server {
	return &Server{services: map[string]*Service{}}
}

// AddService makes the methods of svc callable.
func (s *Server) AddService(svc *Service) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.services[svc.name] = svc
}

// GetCount returns how many calls have reached the server.
func (s *Server) GetCount() int {
	return int(s.count.Load())
}

// Handle executes one call and returns the encoded reply. If the method was not called, the error wraps ErrNoService,
// ErrNoMethod or ErrBadArgs. If the reply cannot be encoded, it wraps ErrBadReply.
func (s *Server) Handle(method string, args []byte) (reply []byte, err error) {
	return s.handle(method, args, nil, nil)
}

// handle is like Handle, but calls the hook before just before the method, and the hook after just after it.
func (s *Server) handle(
	method string, args []byte, before func(args any), after func(reply any, code uintptr),
) ([]byte, error) {
	s.count.Add(1)
	m, err := s.find(method)
	if err != nil {
		return nil, err
	}
	argv := reflect.New(m.args)
	if err := labgob.Unmarshal(args, argv.Interface()); err != nil {
		return nil, fmt.Errorf("labrpc: %s takes a %v: %w: %v", method, m.args, ErrBadArgs, err)
	}
	replyv := reflect.New(m.reply)
	if before != nil {
		before(argv.Interface())
	}
	if m.pointer {
		m.call.Call([]reflect.Value{argv, replyv})
	} else {
		m.call.Call([]reflect.Value{argv.Elem(), replyv})
	}
	if after != nil {
		after(replyv.Interface(), m.code)
	}
	data, err := labgob.Marshal(replyv.Interface())
	if err != nil {
		return nil, fmt.Errorf("labrpc: %s: %w: %w", method, ErrBadReply, err)
	}
	return data, nil
}

func (s *Server) find(name string) (*method, error) {
	dot := strings.LastIndexByte(name, '.')
	service := name[:max(dot, 0)]
	s.mu.Lock()
	defer s.mu.Unlock()
	svc := s.services[service]
	if svc == nil {
		return nil, fmt.Errorf("labrpc: call of %q: %w %q; there is %s",
			name, ErrNoService, service, list(slices.Sorted(maps.Keys(s.services))))
	}
	m := svc.methods[name[dot+1:]]
	if m == nil {
		return nil, fmt.Errorf("labrpc: call of %q: %w: %s has %s; a method is callable if it is exported "+
			"and has the form func(args *A, reply *R)",
			name, ErrNoMethod, service, list(slices.Sorted(maps.Keys(svc.methods))))
	}
	return m, nil
}

func list(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// A Service holds the RPC handlers of one receiver, such as a Raft.
type Service struct {
	name    string
	methods map[string]*method
}

type method struct {
	call        reflect.Value
	args, reply reflect.Type // the types of the arguments and the reply, without pointers
	pointer     bool         // whether the arguments are passed as a pointer
	code        uintptr      // the method's address, for Event.Code
}

// An Unwrapper is an adapter around another value, such as a student's Raft. MakeService exposes the methods of the
// wrapped value instead of the adapter's.
type Unwrapper interface {
	Unwrap() any
}

// MakeService finds the callable methods of rcvr, which usually is a pointer. A callable method is
// exported, has two arguments, of which the second is a pointer, and no results. Other methods are
// left out. The service has the name of rcvr's type. If rcvr is an Unwrapper, MakeService uses the
// value that it wraps.
func MakeService(rcvr any) *Service {
	for {
		u, ok := rcvr.(Unwrapper)
		if !ok {
			break
		}
		rcvr = u.Unwrap()
	}
	v := reflect.ValueOf(rcvr)
	svc := &Service{methods: map[string]*method{}}
	if !v.IsValid() {
		return svc
	}
	svc.name = reflect.Indirect(v).Type().Name()
	t := v.Type()
	for i := range t.NumMethod() {
		// NumMethod and Method only include exported methods.
		f := t.Method(i).Type
		if f.NumIn() != 3 || f.NumOut() != 0 || f.IsVariadic() || f.In(2).Kind() != reflect.Pointer {
			continue
		}
		m := &method{call: v.Method(i), args: f.In(1), reply: f.In(2).Elem(), code: t.Method(i).Func.Pointer()}
		if m.args.Kind() == reflect.Pointer {
			m.args, m.pointer = m.args.Elem(), true
		}
		svc.methods[t.Method(i).Name] = m
	}
	return svc
}

// Methods returns the names of the callable methods in order.
func (svc *Service) Methods() []string {
	return slices.Sorted(maps.Keys(svc.methods))
}
