package e2e

import (
	"encoding/json"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// The laptop lists a virtual machine's adapter before its Wi-Fi. The page's QR code shows the first address.
func TestInvitationNamesTheAddressWithTheDefaultRoute(t *testing.T) {
	for _, args := range []string{
		"link add virtual type veth peer name wifi", "link set virtual up", "link set wifi up",
		"addr add 192.168.56.1/24 dev virtual", "addr add 10.77.0.1/24 dev wifi", "route add default via 10.77.0.2",
	} {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			t.Fatalf("ip %s: %v: %s", args, err, out)
		}
	}
	t.Cleanup(func() { exec.Command("ip", "link", "delete", "virtual").Run() })
	runInEmptyRoot(t, "/tabraft", "serve") // where nothing marks a container, in which it would offer no address
	eventually(t, waitTimeout, listens("127.0.0.1:8080"))
	answer, err := http.Get("http://localhost:8080/addresses")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	var all []string
	err = json.NewDecoder(answer.Body).Decode(&all)
	if err != nil || slices.Index(all, "http://10.77.0.1:8080/") != 0 ||
		!slices.Contains(all, "http://192.168.56.1:8080/") {
		t.Errorf("%q, %v", all, err)
	}
}
