package serve

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"slices"

	"tabraft/www/internal/site"
)

// addresses returns the site's URL for a browser on this machine, and its URLs for other machines.
func (o *Options) addresses(actual net.Addr, local []net.IP) (here string, others []string) {
	host, _, _ := net.SplitHostPort(o.addr)
	_, port, _ := net.SplitHostPort(actual.String())
	ip := net.ParseIP(host)
	everywhere := host == "" || ip != nil && ip.IsUnspecified()
	if everywhere || ip != nil && ip.IsLoopback() {
		host = "localhost"
	}
	scheme := "http"
	if o.cert != "" {
		scheme = "https"
	}
	url := func(host string) string { return scheme + "://" + net.JoinHostPort(host, port) + "/" }
	if everywhere {
		for _, ip := range local {
			others = append(others, url(ip.String()))
		}
	}
	return url(host), others
}

// announce prints where to open the page. Scripts parse the first line, so its form must not change:
//
//	tabraft: open http://localhost:8080/ in three tabs
func announce(w io.Writer, o Options, actual net.Addr, local []net.IP) {
	here, others := o.addresses(actual, local)
	fmt.Fprintf(w, "tabraft: open %s%s %s\n", here, o.Page, o.Hint)
	if o.Page == "" {
		fmt.Fprintf(w, "tabraft: new to Raft? start at %slearn/\ntabraft: teaching a class? open %[1]sclass/\n", here)
	}
	switch {
	case inContainer(os.DirFS("/")):
		fmt.Fprintln(w, "tabraft: other devices reach this container at the host's address and the published port; "+
			"open the page there to invite them")
	case len(others) > 0:
		fmt.Fprintln(w, "tabraft: to add phones and other computers on this Wi-Fi, press Invite on the page, which "+
			"is also at:")
	}
	for _, address := range others {
		fmt.Fprintf(w, "tabraft:   %s%s\n", address, o.Page)
	}
}

// serveAddresses serves the site's URLs for other machines as JSON. A page that was opened as localhost needs these
// URLs for its invite links. Requests for any other host name are refused, to keep this machine's addresses private.
func serveAddresses(others func() []string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !site.Local(r.Host) {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		_ = json.NewEncoder(w).Encode(append([]string{}, others()...))
	}
}

// localAddrs returns the addresses at which other machines can reach this one: IPv4, or else IPv6. Invitations show
// the first, so that is the one with the default route. It returns nil in a container with its own network, where those
// addresses are unknown.
func localAddrs() (v4 []net.IP) {
	if inContainer(os.DirFS("/")) {
		return nil
	}
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return nil // the server can run without knowing its addresses
	}
	var v6 []net.IP
	for _, a := range addrs {
		network, ok := a.(*net.IPNet)
		switch {
		case !ok || !network.IP.IsGlobalUnicast():
		case network.IP.To4() != nil:
			v4 = append(v4, network.IP)
		default:
			v6 = append(v6, network.IP)
		}
	}
	if len(v4) == 0 {
		return v6
	}
	if i := slices.IndexFunc(v4, routedAddr().Equal); i > 0 {
		return slices.Concat(v4[i:i+1], v4[:i], v4[i+1:])
	}
	return v4
}

// routedAddr returns this machine's IPv4 address in the network with the default route, or nil. Virtual adapters, such
// as those of WSL and VirtualBox, have no such route.
func routedAddr() net.IP {
	// Connecting a UDP socket only selects a route, and sends nothing. The address is reserved for documentation.
	c, err := net.Dial("udp4", "192.0.2.1:9")
	if err != nil {
		return nil
	}
	defer c.Close()
	return c.LocalAddr().(*net.UDPAddr).IP
}

// inContainer reports whether this process runs in a container with its own network, which is reachable only through a
// published port. A container that shares the host's network is recognized by its physical network devices, and does
// not count. root is the root file system.
func inContainer(root fs.FS) bool {
	marks := []string{".dockerenv", "run/.containerenv", "var/run/secrets/kubernetes.io"} // Docker, Podman, Kubernetes
	if !slices.ContainsFunc(marks, func(name string) bool { _, err := fs.Stat(root, name); return err == nil }) {
		return false
	}
	devices, err := fs.Glob(root, "sys/class/net/*/device")
	return err == nil && len(devices) == 0
}
