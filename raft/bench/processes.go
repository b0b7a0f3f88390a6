package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"tabraft/raft/bench/load/replica"
)

// processes.go: a cluster whose servers are processes on this computer, for server.go.

// processTimeout is how long a server may take to answer a request before its process is killed.
const processTimeout = 10 * time.Minute

type process struct {
	cmd     *exec.Cmd
	in      *json.Encoder
	out     *json.Decoder
	config  replica.Config
	cluster *processCluster
}

// setting describes the servers of a cluster.
type setting struct {
	database  bool          // see replica.Config
	roundTrip time.Duration // added between any two servers
}

// processCluster is a cluster with one process per server. It records its first error, and all later requests return a
// zero Result.
type processCluster struct {
	program, dir string
	setting
	addresses []string
	// With a round trip, addresses are those of proxies, and the servers listen behind them.
	proxies []net.Listener
	behind  map[int]string // by id
	servers []*process
	leader  *process
	err     error
}

// startCluster starts three servers, and waits until one leads.
func (s *session) startCluster(program string, set setting) *processCluster {
	c := &processCluster{program: program, setting: set, behind: map[int]string{}}
	if c.dir, c.err = os.MkdirTemp(s.dir, "cluster-"); c.err == nil {
		c.err = writeCertificate(c.dir)
	}
	for range 3 {
		c.addAddress()
	}
	if set.roundTrip > 0 {
		c.addProxies()
	}
	for id := 1; id <= 3; id++ {
		c.launch(id)
	}
	c.awaitLeader()
	return c
}

// awaitLeader waits until one of the running servers leads.
func (c *processCluster) awaitLeader() {
	c.leader = c.servers[0]
	for end := time.Now().Add(time.Minute); c.err == nil; time.Sleep(time.Millisecond) {
		for _, p := range c.servers {
			if p.request(replica.Request{Op: replica.Status}).Leads {
				c.leader = p
				return
			}
		}
		if time.Now().After(end) {
			c.fail(errors.New("there is no leader"))
		}
	}
}

func (c *processCluster) follower() *process {
	return c.servers[slices.IndexFunc(c.servers, func(p *process) bool { return p != c.leader })]
}

func (c *processCluster) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

func (c *processCluster) addAddress() {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	c.fail(err)
	if err == nil {
		c.addresses = append(c.addresses, l.Addr().String())
		l.Close()
	}
}

// addProxies puts a proxy before each address.
func (c *processCluster) addProxies() {
	for i, address := range c.addresses {
		proxy, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			c.fail(err)
			return
		}
		c.proxies = append(c.proxies, proxy)
		c.behind[i+1], c.addresses[i] = address, proxy.Addr().String()
		go serveDelayed(proxy, address, c.roundTrip)
	}
}

// launch starts a server's process.
func (c *processCluster) launch(id int) *process {
	p := &process{cluster: c, cmd: exec.Command(c.program), config: replica.Config{
		ID: id, Servers: c.addresses, Listen: c.behind[id],
		Dir: filepath.Join(c.dir, fmt.Sprint(id)), Database: c.database,
		Certificate: filepath.Join(c.dir, "cert.pem"), Key: filepath.Join(c.dir, "key.pem"),
	}}
	p.cmd.Stderr = os.Stderr
	in, err := p.cmd.StdinPipe()
	c.fail(err)
	out, err := p.cmd.StdoutPipe()
	c.fail(err)
	if c.err == nil {
		c.err = p.cmd.Start()
	}
	p.in, p.out = json.NewEncoder(in), json.NewDecoder(out)
	c.servers = append(c.servers, p)
	p.request(replica.Request{Op: replica.Start, Config: p.config})
	return p
}

// kill ends a server's process as kill -9 does.
func (c *processCluster) kill(p *process) {
	if p.cmd.Process != nil {
		p.cmd.Process.Kill()
		p.cmd.Wait()
	}
	c.servers = slices.DeleteFunc(c.servers, func(other *process) bool { return other == p })
}

func (p *process) request(req replica.Request) (res replica.Result) {
	if p.cluster.err != nil {
		return res
	}
	hangs := time.AfterFunc(processTimeout, func() { p.cmd.Process.Kill() })
	defer hangs.Stop()
	err := p.in.Encode(req)
	if err == nil {
		err = p.out.Decode(&res)
	}
	if err == nil && res.Error != "" {
		err = errors.New(res.Error)
	}
	if err != nil {
		p.cluster.fail(fmt.Errorf("%s, server %d, %s: %w", filepath.Base(p.cmd.Path), p.config.ID, req.Op, err))
	}
	return res
}

// settle waits until all servers have the leader's state, and none is writing a snapshot.
func (c *processCluster) settle() {
	state := c.leader.request(replica.Request{Op: replica.Status})
	await := replica.Request{Op: replica.Await, Bytes: state.Bytes, Sum: state.Sum}
	for _, p := range c.servers {
		p.request(await)
	}
	for c.err == nil && c.writesSnapshot() {
		time.Sleep(time.Millisecond)
	}
}

// unfinishedSnapshots matches the files of tabraft and of hashicorp/raft in a cluster's directory.
var unfinishedSnapshots = []string{"*/partial-snapshot-*", "*/snapshots/*.tmp"}

func (c *processCluster) writesSnapshot() bool {
	return slices.ContainsFunc(unfinishedSnapshots, func(pattern string) bool {
		files, err := filepath.Glob(filepath.Join(c.dir, pattern))
		c.fail(err)
		return len(files) > 0
	})
}

// close ends the processes, removes their files, and returns the first error.
func (c *processCluster) close() error {
	for len(c.servers) > 0 {
		c.kill(c.servers[0])
	}
	for _, proxy := range c.proxies {
		proxy.Close()
	}
	return errors.Join(c.err, os.RemoveAll(c.dir))
}

// writeCertificate makes the certificate that all servers share.
func writeCertificate(dir string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), IsCA: true,
		BasicConstraintsValid: true, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	write := func(name, kind string, der []byte) error {
		return os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
	}
	return errors.Join(err, write("cert.pem", "CERTIFICATE", certificate), write("key.pem", "PRIVATE KEY", private))
}
