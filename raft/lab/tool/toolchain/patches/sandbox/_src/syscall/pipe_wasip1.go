package syscall

import "sync"

// firstPipeFD is greater than every descriptor of the host. The read end of pipe i is firstPipeFD+2*i, and its write
// end is the next descriptor.
const firstPipeFD = 1 << 24

// A pipe needs no lock for its fields, because goroutines are not preempted.
type pipe struct {
	buffer                  []byte
	readClosed, writeClosed bool
	// readable is locked while a read would block. Unlike a channel, a mutex works across synctest bubbles.
	readable sync.Mutex
}

var pipes []*pipe

// pipeOf returns the pipe of a descriptor, or nil.
func pipeOf(fd int) *pipe {
	if fd < firstPipeFD || (fd-firstPipeFD)/2 >= len(pipes) {
		return nil
	}
	return pipes[(fd-firstPipeFD)/2]
}

func newPipe(fd []int) error {
	if len(fd) != 2 {
		return EINVAL
	}
	p := &pipe{}
	p.readable.Lock()
	fd[0], fd[1] = firstPipeFD+2*len(pipes), firstPipeFD+2*len(pipes)+1
	pipes = append(pipes, p)
	return nil
}

func (p *pipe) read(b []byte) (int, error) {
	p.readable.Lock()
	n := copy(b, p.buffer)
	if p.buffer = p.buffer[n:]; len(p.buffer) > 0 || p.writeClosed {
		p.readable.Unlock()
	}
	return n, nil
}

func (p *pipe) write(b []byte) (int, error) {
	if p.readClosed || p.writeClosed {
		return 0, EPIPE
	}
	wasEmpty := len(p.buffer) == 0
	p.buffer = append(p.buffer, b...)
	if wasEmpty && len(b) > 0 {
		p.readable.Unlock()
	}
	return len(b), nil
}

func (p *pipe) close(fd int) error {
	if fd%2 == 0 {
		p.readClosed = true
	} else if !p.writeClosed {
		p.writeClosed = true
		if len(p.buffer) == 0 {
			p.readable.Unlock()
		}
	}
	return nil
}
