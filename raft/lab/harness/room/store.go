package room

import (
	"encoding/json"
	"fmt"
	"sync"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
)

const (
	// storeSeat is the seat that also runs the configuration store.
	storeSeat = 0
	// storePrefix marks the method names of calls to the configuration store, because both the store and a group's
	// server are called KVServer.
	storePrefix = "store/"
	// putMethod is the store's write RPC in the course's labs since 2025.
	putMethod = "KVServer.Put"
)

// store runs the student's single-server key/value service as the configuration store. The course never restarts that
// server, so students keep its data in memory. Because a tab can be closed, this type persists every Put and replays
// the Puts after a restart.
type store struct {
	server *labrpc.Server
	saved  *saved
	// open is closed once the first configuration is stored. Until then, only this seat can call the store.
	open chan struct{}

	mu     sync.Mutex
	values map[string]stored
}

// stored is the value of a key in the configuration store, and its version, which counts the Puts.
type stored struct {
	Value   string
	Version rpc.Tversion
}

func newStore(services []any, saved *saved) (*store, error) {
	s := &store{server: labrpc.MakeServer(), saved: saved, open: make(chan struct{}), values: map[string]stored{}}
	for _, service := range services {
		s.server.AddService(labrpc.MakeService(service))
	}
	if len(saved.configs) == 0 {
		return s, nil
	}
	if err := json.Unmarshal(saved.configs, &s.values); err != nil {
		return nil, fmt.Errorf("%w: %w", errSaved, err)
	}
	for key, now := range s.values {
		for version := range now.Version {
			args, err := labgob.Marshal(&rpc.PutArgs{Key: key, Value: now.Value, Version: version})
			if err == nil {
				_, err = s.server.Handle(putMethod, args)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

// ready reports whether all seats can call the store.
func (s *store) ready() bool {
	select {
	case <-s.open:
		return true
	default:
		return false
	}
}

// handle serves a call. It persists a successful Put before replying.
func (s *store) handle(method string, args []byte) ([]byte, error) {
	reply, err := s.server.Handle(method, args)
	var put rpc.PutArgs
	var answer rpc.PutReply
	if err != nil || method != putMethod || labgob.Unmarshal(args, &put) != nil ||
		labgob.Unmarshal(reply, &answer) != nil || answer.Err != rpc.OK {
		return reply, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values[put.Key].Version <= put.Version { // a later Put may already have been recorded
		s.values[put.Key] = stored{put.Value, put.Version + 1}
	}
	all, err := json.Marshal(s.values)
	s.saved.saveConfigs(all)
	return reply, err
}

// newerConfig returns a stored configuration whose number is above the given number, which means that shards are
// moving. It returns nil if there is none, or if the student stores it in another format.
func (s *store) newerConfig(number shardcfg.Tnum) *shardcfg.ShardConfig {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, now := range s.values {
		var cfg shardcfg.ShardConfig
		if json.Unmarshal([]byte(now.Value), &cfg) == nil && cfg.Num > number {
			return &cfg
		}
	}
	return nil
}
