package e2e

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

// certificates is the certificate folder that the manual's examples use. The tests replace it with their own folder,
// and change nothing else in the examples.
const certificates = "/etc/tabraft/"

// folder returns a folder with a certificate for raft.example.org.
func folder(t *testing.T) string {
	dir := t.TempDir() + "/"
	os.Chmod(dir, 0o755)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"raft.example.org"}, NotAfter: time.Now().Add(time.Hour)}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, _ := x509.MarshalPKCS8PrivateKey(key)
	write(t, dir+"cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})))
	write(t, dir+"key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
	return dir
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// shell runs a command of the manual, with tabraft on the PATH.
func shell(t *testing.T, dir, command string, environment ...string) *process {
	t.Helper()
	path := "PATH=" + filepath.Dir(program(t)) + ":" + os.Getenv("PATH")
	return start(t, append(environment, path), "sh", "-c", "cd "+dir+" && exec "+strings.TrimSpace(command))
}

// dial connects to this machine, whatever the host's name is.
func dial(ctx context.Context, network, at string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(at)
	return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+port)
}

var (
	anyCertificate = &tls.Config{InsecureSkipVerify: true}
	web            = &http.Client{
		Transport: &http.Transport{DialContext: dial, TLSClientConfig: anyCertificate, DisableKeepAlives: true},
		Timeout:   waitTimeout,
	}
)

// checkServes checks that the page is served at address, and that two clients can join a room and exchange a signal.
func checkServes(t *testing.T, address string) {
	t.Helper()
	eventually(t, waitTimeout, func() error {
		answer, err := web.Get(address)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		page, _ := io.ReadAll(answer.Body)
		if answer.StatusCode != http.StatusOK || !strings.Contains(string(page), "tabraft") {
			return fmt.Errorf("%s: %s, %.200s", address, answer.Status, page)
		}
		return nil
	})

	room := client.RandomRoom().Token() // the clients of an earlier check may still be connected
	join := func(id string) *websocket.Conn {
		hello := signaling.Hello(room, signaling.Peer{ID: id, Incarnation: id, Kind: signaling.KindTab})
		dialer := websocket.Dialer{NetDialContext: dial, TLSClientConfig: anyCertificate, Subprotocols: []string{hello}}
		ws, _, err := dialer.Dial("ws"+strings.TrimPrefix(address, "http")+"signal", http.Header{"Origin": {strings.Join(strings.SplitN(address, "/", 4)[:3], "/")}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ws.Close() })
		ws.SetReadDeadline(time.Now().Add(waitTimeout))
		return ws
	}
	expect := func(ws *websocket.Conn, kind signaling.Type) (m signaling.Message) {
		t.Helper()
		for m.Type != kind {
			if err := ws.ReadJSON(&m); err != nil {
				t.Fatalf("%s: waiting for %s: %v", address, kind, err)
			}
		}
		return m
	}
	first := join("0000000000000001")
	expect(first, signaling.TypeWelcome)
	second := join("0000000000000002")
	expect(second, signaling.TypeWelcome)
	expect(first, signaling.TypeJoined)
	first.WriteJSON(signaling.Message{Type: signaling.TypeSignal, To: "0000000000000002", Payload: []byte("hello")})
	if m := expect(second, signaling.TypeSignal); string(m.Payload) != "hello" {
		t.Errorf("%s: %q arrived", address, m.Payload)
	}
}

func TestOneMachineWithTLS(t *testing.T) {
	shell(t, folder(t), doctest.Find(t, "-tls-cert cert.pem"))
	checkServes(t, "https://raft.example.org/")
}

// systemd may not be running, so the test checks the unit with systemd-analyze and runs its command directly.
func TestService(t *testing.T) {
	need(t, "systemd-analyze")
	unit := doctest.Find(t, "[Unit]")
	dir := folder(t)
	path := dir + "tabraft.service"
	write(t, path, strings.ReplaceAll(unit, "/usr/local/bin/tabraft", program(t)))
	if out, err := exec.Command("systemd-analyze", "verify", "--man=no", path).CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("systemd-analyze: %v\n%s", err, out)
	}
	command := regexp.MustCompile(`(?m)^ExecStart=/usr/local/bin/(.*)$`).FindStringSubmatch(unit)
	shell(t, dir, command[1], "CREDENTIALS_DIRECTORY="+dir)
	checkServes(t, "https://raft.example.org/")
}

// Docker may not be installed, so the test imitates the Dockerfile's last stage: it runs the program in an otherwise
// almost empty root directory, as an unprivileged user. `make test-deploy` has built the program as the first stage
// would.
func TestDockerfile(t *testing.T) {
	file := doctest.Find(t, "FROM scratch")
	if !strings.Contains(file, "\nRUN CGO_ENABLED=0 make build\n") {
		t.Fatalf("the program is built in another way than here:\n%s", file)
	}
	var entry, arguments []string
	for prefix, to := range map[string]*[]string{"ENTRYPOINT": &entry, "CMD": &arguments} {
		text := regexp.MustCompile(`(?m)^` + prefix + ` (.*)$`).FindStringSubmatch(file)
		if err := json.Unmarshal([]byte(text[1]), to); err != nil {
			t.Fatal(err)
		}
	}
	runInEmptyRoot(t, entry[0], arguments...)
	checkServes(t, "http://localhost:8080/")
}

// runInEmptyRoot runs tabraft as an unprivileged user, at a path in an otherwise almost empty root directory.
func runInEmptyRoot(t *testing.T, path string, arguments ...string) {
	if os.Getuid() != 0 {
		t.Skip("this needs root")
	}
	root := folder(t)
	b, err := os.ReadFile(program(t))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, path), b, 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(path, arguments...)
	cmd.Dir, cmd.Env, cmd.Err = "/", []string{}, nil
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root, Credential: &syscall.Credential{Uid: 65534, Gid: 65534}, Pdeathsig: syscall.SIGKILL}
	run(t, cmd)
}

func TestBehindNginx(t *testing.T) {
	dir := folder(t)
	shell(t, dir, "tabraft serve -trusted-proxy 127.0.0.1")
	nginx(t, dir, doctest.Find(t, "worker_connections"), "server { listen 80; "+doctest.Find(t, "location /raft/")+"}")
	checkServes(t, "http://raft.example.org/raft/")

	// A lecture has 250 students with four tabs each, and the page still loads.
	var tabs []*testClient
	for range 250 {
		room := client.RandomRoom()
		for range 4 {
			tab := newTestClient("ws://127.0.0.1/raft/signal", room, len(tabs))
			t.Cleanup(func() { tab.client.Close() })
			tabs = append(tabs, tab)
		}
	}
	eventually(t, 3*waitTimeout, listed(tabs))
	checkServes(t, "http://raft.example.org/raft/")
}

func TestBehindCaddy(t *testing.T) {
	dir := folder(t)
	shell(t, dir, "tabraft serve -trusted-proxy 127.0.0.1")
	caddy(t, dir, "http://raft.example.org {\n"+doctest.Find(t, "handle_path")+"}\n")
	checkServes(t, "http://raft.example.org/raft/")
}

// threeMachines starts the NATS servers and the tabraft servers of the manual.
func threeMachines(t *testing.T, dir string) (bus, machines []*process) {
	config, command := doctest.Find(t, "cluster {"), doctest.Find(t, "-bus")
	for _, own := range []string{"10.0.0.1:", "10.0.0.2:", "10.0.0.3:"} {
		mine := strings.NewReplacer("listen: 10.0.0.1:", "listen: "+own, "-addr 10.0.0.1:", "-addr "+own)
		path := dir + own + "nats.conf"
		write(t, path, mine.Replace(config))
		bus = append(bus, start(t, []string{"E2E_NATS=" + path}, "/proc/self/exe"))
		eventually(t, waitTimeout, listens(own+"4222"))
		machines = append(machines, shell(t, dir, mine.Replace(command)))
		eventually(t, waitTimeout, listens(own+"8080"))
	}
	return bus, machines
}

func TestThreeMachinesBehindNginxAndCaddy(t *testing.T) {
	dir := folder(t)
	_, machines := threeMachines(t, dir)

	// A rolling upgrade has not reached the last machine yet.
	machines[2].signal(syscall.SIGKILL)
	<-machines[2].ended
	shell(t, dir, strings.Replace(doctest.Find(t, "-bus"), "-addr 10.0.0.1:8080", "-addr 10.0.0.3:8081", 1))
	eventually(t, waitTimeout, listens("10.0.0.3:8081"))
	serveWithOtherAssets(t, "10.0.0.3:8080", "10.0.0.3:8081")
	upgraded := assetsOf(t, http.DefaultClient, "http://10.0.0.1:8080/")
	old := assetsOf(t, http.DefaultClient, "http://10.0.0.3:8080/")
	if slices.Equal(upgraded, old) {
		t.Fatalf("both builds have the same assets: %q", old)
	}

	t.Run("nginx", func(t *testing.T) {
		nginx(t, dir, "events {}", strings.ReplaceAll(doctest.Find(t, "upstream tabraft"), certificates, dir))
		checkServes(t, "https://raft.example.org/")
		checkLoadsWhole(t, "https://raft.example.org/")
	})
	t.Run("Caddy", func(t *testing.T) {
		caddy(t, dir, doctest.Find(t, "lb_try_duration"))
		checkServes(t, "https://raft.example.org/")
		checkLoadsWhole(t, "https://raft.example.org/")
	})
}

// serveWithOtherAssets imitates another build of tabraft at address. It forwards requests to the server at backend, but
// gives every asset another name, and does not know the real names.
func serveWithOtherAssets(t *testing.T, address, backend string) {
	const assets, otherAssets = "assets/", "assets/other-"
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: backend})
	proxy.ModifyResponse = func(answer *http.Response) error {
		if !strings.HasPrefix(answer.Header.Get("Content-Type"), "text/html") {
			return nil
		}
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		answer.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(page), assets, otherAssets)))
		answer.Header.Del("Content-Length")
		return err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, assets) && !strings.Contains(r.URL.Path, otherAssets) {
			http.NotFound(w, r)
			return
		}
		r.URL.Path = strings.Replace(r.URL.Path, otherAssets, assets, 1)
		r.Header.Del("Accept-Encoding") // a compressed page could not be edited
		proxy.ServeHTTP(w, r)
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
}

func get(t *testing.T, from *http.Client, address string) string {
	t.Helper()
	answer, err := from.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", address, answer.Status, err)
	}
	return string(body)
}

// assetsOf returns the files that a page names.
func assetsOf(t *testing.T, from *http.Client, page string) []string {
	return regexp.MustCompile(`assets/[\w.-]+`).FindAllString(get(t, from, page), -1)
}

// checkLoadsWhole loads a page and its files often enough to meet every machine, if the proxy picks one at random.
func checkLoadsWhole(t *testing.T, page string) {
	for range 20 {
		for _, asset := range assetsOf(t, web, page) {
			get(t, web, page+asset)
		}
	}
}

func need(t *testing.T, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		tier.Missing(t, program+": run make install-test-deps")
	}
}

// nginx runs nginx on one core, with the given limits, and with the manual's example in its http section.
func nginx(t *testing.T, dir, limits, config string) {
	t.Helper()
	need(t, "nginx")
	write(t, dir+"nginx.conf", "daemon off; worker_processes 1; pid "+dir+"nginx.pid; error_log stderr;\n"+
		limits+"\nhttp { access_log off;\n"+config+"\n}")
	// systemd gives a service this soft limit.
	start(t, nil, "sh", "-c", "ulimit -Sn 1024 && exec nginx -e stderr -p "+dir+" -c "+dir+"nginx.conf")
}

// caddy runs Caddy with self-signed certificates, because no CA can issue one here.
func caddy(t *testing.T, dir, config string) {
	t.Helper()
	need(t, "caddy")
	write(t, dir+"Caddyfile", "{\n\tadmin off\n\tlocal_certs\n\tskip_install_trust\n}\n"+config)
	start(t, []string{"HOME=" + dir, "XDG_DATA_HOME=" + dir, "XDG_CONFIG_HOME=" + dir}, "caddy", "run", "--config", dir+"Caddyfile", "--adapter", "caddyfile")
}
