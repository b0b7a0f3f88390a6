package tab

import (
	"slices"
	"syscall/js"
	"testing"
)

// The page terminates an extra server's Worker only when the Worker sends the request "over", so a Worker that fails to
// start must send that request too.
func TestExtraServerWithoutStorageSendsOver(t *testing.T) {
	global, reflect := js.Global(), js.Global().Get("Reflect")
	original := reflect.Call("getOwnPropertyDescriptor", global, "indexedDB")
	reflect.Call("defineProperty", global, "indexedDB", map[string]any{"value": nil, "configurable": true})
	defer func() {
		reflect.Call("deleteProperty", global, "indexedDB")
		if !original.IsUndefined() {
			reflect.Call("defineProperty", global, "indexedDB", original)
		}
	}()
	var requests []string
	page := &Page{Extra: 2, Host: 1, Request: func(what string, _ any) { requests = append(requests, what) }}
	if s := page.OpenExtra(); s != nil || !slices.Equal(requests, []string{"over"}) {
		t.Errorf("server %v and requests %q, want no server and only \"over\"", s, requests)
	}
}
