// Package serve implements `tabraft serve`, and the web server of `tabraft lab serve`.
package serve

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tabraft/signaling"
	"tabraft/signaling/relay"
	"tabraft/www"
	"tabraft/www/internal/command"
)

const (
	defaultPort = ":8080"
	// Timeouts for slow HTTP clients. The sockets of /signal have their own limits.
	readHeaderTimeout = 10 * time.Second
	readTimeout       = time.Minute
	writeTimeout      = 30 * time.Minute // lets a class load the lab's compiler over slow Wi-Fi
	idleTimeout       = 2 * time.Minute
	maxHeaderBytes    = 16 << 10
	// gcPercent trades some CPU time for memory.
	gcPercent = 40
	// shutdownTimeout bounds the wait for clients after SIGINT or SIGTERM.
	shutdownTimeout = 5 * time.Second
)

const serveAbout = `Serve the pages, with signaling, STUN and TURN. Raft messages travel directly between tabs,
and are relayed by this server only where NATs or firewalls prevent a direct connection.`

// A BusConnector connects to the servers of the flag -bus.
type BusConnector func(urls string, log *slog.Logger) (signaling.Bus, error)

// Options are the settings of a server. Define adds the flags that set the unexported ones.
type Options struct {
	Host       string               // where to listen if -addr is only a port; empty for all addresses
	Mount      func(*http.ServeMux) // adds the routes for a student's files, guarded by forHosts; may be nil
	Page       string               // path of the page to announce, without the leading /
	Hint       string               // the end of the announcement, such as "in three tabs"
	ConnectBus BusConnector

	addr    string
	cert    string // the names of the certificate and key files
	key     string
	origins []string
	ice     []string
	turn    bool
	secret  string
	proxies networks
	bus     string
	logs    logFlag
	verbose bool
}

// Define defines the flags of all commands that serve pages.
func (o *Options) Define(flags *flag.FlagSet) {
	flags.StringVar(&o.addr, "addr", o.Host+defaultPort,
		"`host:port` to listen on; omit the host for all interfaces, or use port 0 for a free port")
	flags.StringVar(&o.cert, "tls-cert", "", "`file` with a certificate, to serve https; a renewed certificate needs "+
		"no restart")
	flags.StringVar(&o.key, "tls-key", "", "`file` with the certificate's private key")
	command.ListVar(flags, &o.origins, "origin", readOrigin, "`origin` of pages that are served elsewhere and may "+
		"use this server, such as https://you.github.io;\nseparate several by commas")
	flags.BoolVar(&o.turn, "turn", true,
		"relay between tabs that cannot connect directly (TURN), on the port of -addr, over UDP and TCP")
	command.ListVar(flags, &o.ice, "ice", signaling.ParseICE, "another STUN or TURN `server` for tabs in "+
		"different networks: stun:host:port or turn:host:port; separate several\nby commas")
	flags.StringVar(&o.secret, "turn-secret", "",
		"`secret` shared with the TURN servers of -ice (coturn: static-auth-secret); better set in the environment")
	command.ListVar(flags, (*[]netip.Prefix)(&o.proxies), "trusted-proxy", readNetwork,
		"`address` or network of a proxy whose X-Forwarded-For header is trusted, such as 127.0.0.1; separate "+
			"several by commas")
	flags.StringVar(&o.bus, "bus", "", "NATS `servers` that connect this server with those on other computers: "+
		"nats://host:port; separate several by commas")
	flags.Var(&o.logs, "log", "`format` of the log on standard error, text or json (default text)")
	flags.BoolVar(&o.verbose, "v", false, "verbose logging, including joins and leaves")
}

// With returns `tabraft serve`, which calls connect if -bus is given.
func With(connect BusConnector) command.Func {
	return func(ctx context.Context, args []string, stdout, stderr io.Writer) int {
		return run(ctx, Options{Hint: "in three tabs", ConnectBus: connect}, args, stdout, stderr)
	}
}

func run(ctx context.Context, o Options, args []string, stdout, stderr io.Writer) int {
	flags := command.NewFlags("serve", serveAbout)
	o.Define(flags)
	if status, ok := command.ParseFlags(flags, args, nil, stdout, stderr); !ok {
		return status
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	return command.ExitStatus("serve", ListenAndServe(ctx, o, stdout, stderr), stderr)
}

// ListenAndServe serves until ctx ends.
func ListenAndServe(ctx context.Context, o Options, stdout, stderr io.Writer) error {
	logger := o.logs.logger(stderr, o.verbose)
	certificate, err := loadCertificate(o.cert, o.key, logger)
	if err != nil {
		return err
	}
	config := signaling.Config{ICE: o.ice, Secret: o.secret, Origins: o.origins, Logger: logger}
	if err := config.CheckICE(); err != nil { // must come first, or -turn's random secret would hide a missing one
		return err
	}
	o.addr = strings.TrimSuffix(strings.TrimPrefix(o.addr, "http://"), "/") // accepts a URL copied from a browser
	if _, err := strconv.Atoi(o.addr); err == nil {
		o.addr = net.JoinHostPort(o.Host, o.addr)
	}
	tcp, err := listen(o.addr)
	if err != nil {
		return err
	}
	relays := config.ICE
	if o.turn {
		config.Secret = cmp.Or(config.Secret, rand.Text())
		relays = append(slices.Clone(relays), "turn:"+tcp.Addr().String())
	}
	config.STUNPort, config.Relay = tcp.Addr().(*net.TCPAddr).Port, o.turn
	turn, err := startRelay(tcp.Addr(), config, logger)
	if err != nil {
		return errors.Join(err, tcp.Close())
	}
	defer turn.Close()
	config.STUNContacted = turn.WasContacted
	sockets := newListener(tcp, maxSockets, logger, turn)
	defer sockets.closeSockets()
	if signaling.CheckICEPort("stun:"+tcp.Addr().String()) != nil {
		logger.Warn("Firefox blocks this port, so it is not offered for STUN and TURN, and peers in different networks "+
			"may not connect: choose another -addr", "port", config.STUNPort)
	}
	for _, address := range signaling.BlockedRelays(relays...) {
		logger.Warn("Chrome, Edge and Safari do not use this TURN server, because of its port: use 443, 80, 53 or a "+
			"port above 1023", "server", address)
	}
	if o.bus != "" {
		if !slices.ContainsFunc(o.ice, signaling.IsRelay) {
			logger.Info("each machine relays only between its own clients; " +
				"-ice turn:HOST:PORT names one TURN server for all machines")
		}
		if config.Bus, err = o.ConnectBus(o.bus, logger); err != nil {
			return errors.Join(err, tcp.Close())
		}
	}
	signals, err := signaling.New(config)
	if err != nil {
		return errors.Join(err, tcp.Close())
	}
	server := &http.Server{
		Handler:           o.handler(tcp.Addr(), metrics{signals, turn, sockets, config.Bus}),
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      writeTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		ConnContext:       withSocket,
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
	}
	serve := func() error { return server.Serve(sockets) }
	if certificate != nil {
		server.TLSConfig = &tls.Config{GetCertificate: certificate.get}
		serve = func() error { return server.ServeTLS(sockets, "", "") }
	}
	if !www.Site().Built() {
		logger.Warn("this program was compiled before the page was built: run make build, or make run")
	}
	announce(stdout, o, tcp.Addr(), localAddrs())
	timeout := shutdownTimeout
	if o.bus != "" {
		timeout += signaling.DrainTime + signaling.MoveWait
	}
	return serveUntil(ctx, server, serve, signals, timeout, logger)
}

// handler returns the HTTP handler.
func (o *Options) handler(address net.Addr, parts metrics) http.Handler {
	mux, signals := http.NewServeMux(), parts.signals
	mux.Handle("GET /metrics", parts)
	mux.Handle(signaling.Path, behindProxies(o.proxies, signals))
	mux.Handle("/healthz", signals)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { www.Site().ServeHTTP(w, r) })
	mux.HandleFunc("GET /addresses", serveAddresses(func() []string {
		_, others := o.addresses(address, localAddrs()) // read again, since the Wi-Fi may have changed
		return others
	}))
	if o.Mount == nil {
		return mux
	}
	o.Mount(mux)
	return o.forHosts(mux)
}

// serveUntil calls serve until ctx is done, and then shuts down gracefully within timeout.
func serveUntil(ctx context.Context, server *http.Server, serve func() error, signals *signaling.Server,
	timeout time.Duration, logger *slog.Logger,
) error {
	served := make(chan error, 1)
	go func() { served <- serve() }()
	select {
	case err := <-served:
		return err
	case <-ctx.Done():
	}
	logger.Info("shutting down")
	wait, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	closed := make(chan error, 1)
	go func() { closed <- server.Shutdown(wait) }() // concurrently, so that disconnected tabs cannot reconnect
	if err := errors.Join(signals.Shutdown(wait), <-closed); err != nil {
		logger.Warn("some clients did not close in time and were cut off", "error", err)
		server.Close()
	}
	<-served
	return nil
}

// startRelay starts the STUN and TURN server. It listens on the UDP port with the same number as the TCP port, if that
// port is free.
func startRelay(address net.Addr, config signaling.Config, logger *slog.Logger) (*relay.Server, error) {
	secret := config.Secret
	if !config.Relay {
		secret = ""
	}
	packets, err := net.ListenPacket("udp", address.String())
	if err != nil {
		logger.Warn("the UDP port is in use, so peers in different networks can connect only through TURN over TCP",
			"error", err)
		return relay.New(secret, nil)
	}
	return relay.New(secret, packets.(*net.UDPConn))
}

// forHosts accepts only requests whose Host is an IP address, localhost, or a name in -addr or -origin. This prevents
// DNS rebinding, by which a foreign page could read the student's files.
func (o *Options) forHosts(next http.Handler) http.Handler {
	names := []string{"localhost"}
	if host, _, err := net.SplitHostPort(o.addr); err == nil {
		names = append(names, host)
	}
	for _, origin := range o.origins {
		if u, err := url.Parse(origin); err == nil {
			names = append(names, u.Hostname())
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := (&url.URL{Host: r.Host}).Hostname()
		if net.ParseIP(host) == nil && !slices.Contains(names, host) {
			http.Error(w, fmt.Sprintf("This server does not know the name %.80q. Open it as localhost, or start it "+
				"with -origin http://%.80s.", host, r.Host), http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// listen listens on addr. Its errors say what to do.
func listen(addr string) (net.Listener, error) {
	// TCP keep-alives are off, because our own timeouts close idle connections sooner. The relay has no idle timeout,
	// so socket.giveToRelay turns keep-alives on for the relay's connections.
	config := net.ListenConfig{KeepAlive: -1}
	tcp, err := config.Listen(context.Background(), "tcp", addr)
	if err == nil {
		return tcp, nil
	}
	return nil, explainListenError(addr, err)
}

func explainListenError(addr string, err error) error {
	host, port, splitErr := net.SplitHostPort(addr)
	switch {
	case splitErr != nil:
		return fmt.Errorf("-addr %q is not host:port; write for example -addr :8081", addr)
	case inUse(err):
		other := net.JoinHostPort(host, otherPort(port))
		advice := "-addr " + other
		if runtime.GOOS != "windows" { // which has no make
			advice += ", or make run ADDR=" + other
		}
		return fmt.Errorf("port %s is in use, perhaps by another tabraft; choose another with %s", port, advice)
	case errors.Is(err, wsaeAccess):
		// The reserved ranges have 100 ports each and are often adjacent, so the next port would not help.
		return fmt.Errorf("port %s is reserved by Windows, perhaps for Hyper-V or WSL; choose a distant one, "+
			"for example -addr %s", port, net.JoinHostPort(host, "28080"))
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("port %s is not allowed for this user; choose one above 1023, for example -addr %s",
			port, net.JoinHostPort(host, "8081"))
	}
	return fmt.Errorf("cannot listen on -addr %q: %w", addr, err)
}

// These are EADDRINUSE and EACCES for sockets on Windows. errors.Is does not treat them as equal to those.
const (
	wsaeAddrInUse = syscall.Errno(10048)
	wsaeAccess    = syscall.Errno(10013)
)

func inUse(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, wsaeAddrInUse)
}

// otherPort suggests a replacement for a port that is in use.
func otherPort(port string) string {
	n, err := net.LookupPort("tcp", port)
	if err != nil || n >= 65535 {
		return "8081"
	}
	return strconv.Itoa(n + 1)
}

// readOrigin parses the value of -origin.
func readOrigin(text string) (string, error) {
	text = strings.TrimSuffix(text, "/")
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || text != u.Scheme+"://"+u.Host {
		return "", fmt.Errorf("%q is not an origin; write for example https://you.github.io, without a path", text)
	}
	return text, nil
}

// logFlag is the format of the log.
type logFlag string

func (f *logFlag) String() string { return string(*f) }

func (f *logFlag) Set(s string) error {
	if s != "text" && s != "json" {
		return errors.New("use text or json")
	}
	*f = logFlag(s)
	return nil
}

func (f logFlag) logger(w io.Writer, verbose bool) *slog.Logger {
	options := &slog.HandlerOptions{Level: slog.LevelInfo}
	if verbose {
		options.Level = slog.LevelDebug
	}
	if f == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}
