package client

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// golden is the room that the expected values below belong to. Those values were computed independently, by following
// the package comment with Python's hashlib and Node's crypto.
var golden = Room{Name: "amber-otter-42", Key: [16]byte{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}}

const (
	goldenFragment = "room=amber-otter-42&key=AAECAwQFBgcICQoLDA0ODxdF"
	goldenToken    = "7614e2508ba00240a64f636441490469"
	// goldenSealed is "hello" from server 0123456789abcdef, incarnation fedcba9876543210, to server 1111111111111111,
	// encrypted with the nonce 000102030405060708090a0b.
	goldenSealed = "000102030405060708090a0ba9638cee2978bd3c42a0e84f3df2094280a6219843"
)

const (
	alice    = "0123456789abcdef"
	aliceInc = "fedcba9876543210"
	bob      = "1111111111111111"
	bobInc   = "2222222222222222"
)

func TestGolden(t *testing.T) {
	if got := golden.Fragment(); got != goldenFragment {
		t.Errorf("fragment %s, want %s", got, goldenFragment)
	}
	if got := golden.Token(); got != goldenToken {
		t.Errorf("token %s, want %s", got, goldenToken)
	}
	nonce := make([]byte, nonceBytes, 100)
	for i := range nonce {
		nonce[i] = byte(i)
	}
	if got := hex.EncodeToString(golden.encryptWith(nonce, alice, aliceInc, bob, []byte("hello"))); got != goldenSealed {
		t.Errorf("sealed %s, want %s", got, goldenSealed)
	}
	sealed, _ := hex.DecodeString(goldenSealed)
	if payload, err := golden.Decrypt(alice, aliceInc, bob, sealed); err != nil || string(payload) != "hello" {
		t.Errorf("opened %q, %v", payload, err)
	}
}

func TestEncryptionAuthenticatesEveryField(t *testing.T) {
	sealed, err := golden.Encrypt(alice, aliceInc, bob, []byte("hello"))
	must.Succeed(t, err)
	other := golden
	other.Key[15]++
	damaged := bytes.Clone(sealed)
	damaged[len(damaged)-1] ^= 1
	for name, open := range map[string]func() ([]byte, error){
		"key":         func() ([]byte, error) { return other.Decrypt(alice, aliceInc, bob, sealed) },
		"sender":      func() ([]byte, error) { return golden.Decrypt(bob, aliceInc, bob, sealed) },
		"incarnation": func() ([]byte, error) { return golden.Decrypt(alice, bobInc, bob, sealed) },
		"receiver":    func() ([]byte, error) { return golden.Decrypt(alice, aliceInc, alice, sealed) },
		"damage":      func() ([]byte, error) { return golden.Decrypt(alice, aliceInc, bob, damaged) },
		"cut":         func() ([]byte, error) { return golden.Decrypt(alice, aliceInc, bob, sealed[:overheadBytes-1]) },
		"empty":       func() ([]byte, error) { return golden.Decrypt(alice, aliceInc, bob, nil) },
	} {
		if _, err := open(); !errors.Is(err, ErrNotAuthentic) {
			t.Errorf("with another %s it opened: %v", name, err)
		}
	}
	again, _ := golden.Encrypt(alice, aliceInc, bob, []byte("hello"))
	if bytes.Equal(again, sealed) {
		t.Error("two seals are alike: the nonce was used twice")
	}
	if _, err := golden.Encrypt(alice, aliceInc, bob, make([]byte, MaxPayload+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("sealed too much: %v", err)
	}
}

func TestParseFragment(t *testing.T) {
	key := strings.TrimPrefix(goldenFragment, "room=amber-otter-42&key=")
	for fragment, want := range map[string]error{
		goldenFragment:                         nil,
		"#" + goldenFragment:                   nil,
		" #" + goldenFragment + "\n":           nil,
		"key=" + key + "&room=amber-otter-42":  nil,
		goldenFragment + "&theme=dark":         nil,
		"room%3Damber-otter-42%26key%3D" + key: nil,
		"room=amber-otter-42&amp;key=" + key:   nil,
		"Room=Amber-otter-42&key=" + key:       nil, // phones capitalize the first letter
		goldenFragment + ".":                   nil,
		goldenFragment + "%20and%20a%20word":   nil,
		// A caller of join() may pass the values with quotes.
		"room=“amber-otter-42”&key= '" + key + "' ":                        nil,
		"room=http://localhost:8080/#" + goldenFragment + "&key=undefined": nil,
		"":                                     ErrNoRoom,
		"#":                                    ErrNoRoom,
		"key=" + key:                           ErrNoRoom,
		"room=&key=" + key:                     ErrNoRoom,
		"room=amber-otter-42":                  ErrNoKey,
		"room=amber-otter-42&key=":             ErrNoKey,
		goldenFragment[:len(goldenFragment)-1]: ErrDamagedKey,
		"room=amber-otter-43&key=" + key:       ErrDamagedKey,
		"room=amber-otter-42&key=B" + key[1:]:  ErrDamagedKey,
		"room=amber-otter-42&key=+" + key[1:]:  ErrDamagedKey,
		"room=amber-otter-42&key=\n\n\n\n" + key[4:]: ErrDamagedKey,
		"room=amber_otter&key=" + key:                ErrBadName,
		"room=a<b>c&key=" + key:                      ErrBadName,
		"room=" + strings.Repeat("a", 65):            ErrBadName,
	} {
		room, err := ParseFragment(fragment)
		if !errors.Is(err, want) || (err == nil) != (want == nil) {
			t.Errorf("%q: %v, want %v", fragment, err, want)
		}
		if err == nil && room != golden {
			t.Errorf("%q: another room: %+v", fragment, room)
		}
		if err != nil && room != (Room{}) {
			t.Errorf("%q: returned a room together with an error", fragment)
		}
	}
}

// Any single-character change in the name or the key must be detected. Otherwise the link would open the wrong room,
// which would just look empty.
func TestDamageIsNoticed(t *testing.T) {
	unnoticed := 0
	for i := len("room="); i < len(goldenFragment); i++ {
		for _, c := range []byte("abcXYZ059-_") {
			damaged := []byte(goldenFragment)
			if damaged[i] == c {
				continue
			}
			damaged[i] = c
			if room, err := ParseFragment(string(damaged)); err == nil && room != golden {
				unnoticed++
			}
		}
	}
	if unnoticed > 0 {
		t.Errorf("%d changes of one character went unnoticed", unnoticed)
	}
}

func TestLinks(t *testing.T) {
	for _, c := range []struct{ link, base string }{
		{"http://localhost:8080/#" + goldenFragment, "http://localhost:8080/"},
		{"https://raft.example/class/?x=1#" + goldenFragment, "https://raft.example/class/?x=1"},
		{"http://[::1]:8080/#" + goldenFragment, "http://[::1]:8080/"},
		{"http://localhost:8080/%23" + goldenFragment, "http://localhost:8080/"},
		{"<http://localhost:8080/#" + goldenFragment + ">.", "http://localhost:8080/"},
		{"Our room: http://localhost:8080/#" + goldenFragment[:40] + "\r\n" + goldenFragment[40:] + "\r\n\r\nSee you!", "http://localhost:8080/"},
		{"localhost:8080/#" + goldenFragment, "http://localhost:8080/"},
		{"192.168.1.5/#" + goldenFragment, "http://192.168.1.5/"},
		{"raft.example/class/#" + goldenFragment, "https://raft.example/class/"},
		// A Windows shortcut.
		{"[InternetShortcut]\r\nURL=http://localhost:8080/#" + goldenFragment + "\r\nIconIndex=0\r\n",
			"http://localhost:8080/"},
		// A macOS shortcut.
		{"<dict><key>URL</key><string>http://localhost:8080/#" + strings.ReplaceAll(goldenFragment, "&", "&amp;") +
			"</string></dict>", "http://localhost:8080/"},
		{`{\rtf1{\field{\*\fldinst{HYPERLINK "http://localhost:8080/#` + goldenFragment + `"}}{\fldrslt http://localhost:8080/#` + goldenFragment + "}}}", "http://localhost:8080/"},
		{"https://defense.example/v3/__http://localhost:8080/*" + goldenFragment + "__;Iw!!x$", "http://localhost:8080/"},
		{"#" + goldenFragment, ""},
		{goldenFragment, ""},
	} {
		room, base, err := ParseLink(c.link)
		if err != nil || room != golden || base != c.base {
			t.Errorf("%s: %+v, %q, %v", c.link, room, base, err)
		}
	}
	for link, want := range map[string]error{
		"":                                              ErrNoRoom,
		"http://localhost:8080/":                        ErrNoRoom,
		"http://localhost:8080/#":                       ErrNoRoom,
		"ftp://localhost/#" + goldenFragment:            ErrBadLink,
		"javascript:alert(1)#" + goldenFragment:         ErrBadLink,
		"amber-otter-42":                                ErrBadLink,
		"our room #" + goldenFragment:                   ErrBadLink,
		"http://#" + goldenFragment:                     ErrBadLink,
		"http://h/" + strings.Repeat("a", maxLinkBytes): ErrBadLink,
		golden.Link("http://h/") + "\n" + RandomRoom().Link("http://h/"): ErrBadLink,
	} {
		if _, _, err := ParseLink(link); !errors.Is(err, want) {
			t.Errorf("%.60s: %v, want %v", link, err, want)
		}
	}
	for base, want := range map[string]string{
		"http://localhost:8080":           "http://localhost:8080/#",
		"http://localhost:8080/":          "http://localhost:8080/#",
		"http://localhost:8080/#room=x":   "http://localhost:8080/#",
		"https://raft.example/class/?x=1": "https://raft.example/class/?x=1#",
	} {
		if got := golden.Link(base); got != want+goldenFragment {
			t.Errorf("%s: %s", base, got)
		}
	}
	for base, want := range map[string]string{
		"http://localhost:8080/":          "ws://localhost:8080/signal",
		"http://localhost:8080":           "ws://localhost:8080/signal",
		"https://raft.example/class/?x=1": "wss://raft.example/class/signal",
		"http://[::1]:8080/index.html":    "ws://[::1]:8080/signal",
	} {
		if got, err := SignalURL(base); err != nil || got != want {
			t.Errorf("%s: %s, %v", base, got, err)
		}
	}
	for _, base := range []string{"", "localhost:8080", "ws://h/", "http://", "http:opaque", "http://h:x/"} {
		if got, err := SignalURL(base); !errors.Is(err, ErrBadLink) {
			t.Errorf("%q: %s, %v", base, got, err)
		}
	}
}

// With the 23,040 short names, 2,000 rooms would have about 80 equal pairs.
func TestUniqueRoomsHaveDifferentNames(t *testing.T) {
	names := map[string]bool{}
	for range 2000 {
		r := UniqueRoom()
		if back, err := ParseFragment(r.Fragment()); err != nil || back != r || names[r.Name] {
			t.Fatalf("%+v came back as %+v, %v; its name came before: %v", r, back, err, names[r.Name])
		}
		names[r.Name] = true
	}
}

func TestNewRooms(t *testing.T) {
	if _, err := NewRoom("Not A Name"); !errors.Is(err, ErrBadName) {
		t.Error(err)
	}
	seen := map[[16]byte]bool{}
	for range 200 {
		named, err := NewRoom("class")
		must.Succeed(t, err)
		for _, r := range []Room{RandomRoom(), named} {
			if seen[r.Key] {
				t.Fatal("a key came twice")
			}
			seen[r.Key] = true
			if back, err := ParseFragment(r.Fragment()); err != nil || back != r {
				t.Fatalf("%+v came back as %+v, %v", r, back, err)
			}
		}
	}
}

func FuzzParseLink(f *testing.F) {
	for _, s := range []string{"", "#", goldenFragment, "http://localhost:8080/#" + goldenFragment, "room=a&key=", "room%3D", "http://h/%23room=x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, link string) {
		room, base, err := ParseLink(link)
		if err != nil {
			if room != (Room{}) || base != "" {
				t.Fatal("returned a result together with an error")
			}
			return
		}
		if checkName(room.Name) != nil {
			t.Fatalf("accepted the name %q", room.Name)
		}
		again, _, err := ParseLink(room.Link(base))
		if err != nil || again != room {
			t.Fatalf("%q: came back as %+v, %v", link, again, err)
		}
	})
}

func FuzzOpen(f *testing.F) {
	sealed, _ := golden.Encrypt(alice, aliceInc, bob, []byte("hello"))
	f.Add(sealed)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		if payload, err := golden.Decrypt(alice, aliceInc, bob, b); err == nil && string(payload) != "hello" {
			t.Fatalf("opened a forgery: %q", payload)
		}
	})
}

func TestKeyRotation(t *testing.T) {
	first := RandomRoom()
	seen := map[[16]byte]bool{first.Key: true}
	for before, i := first, 0; i < 300; i++ { // enough to overflow the key's counter
		r := before.RotateKey()
		if r.ID() != first.ID() || r.Name != first.Name || r.Token() == before.Token() || seen[r.Key] {
			t.Fatalf("new link %d: %+v after %+v", i, r, before)
		}
		if !r.Newer(before) || before.Newer(r) || r.Newer(r) {
			t.Fatalf("new link %d is not the newer one", i)
		}
		seen[r.Key] = true
		before = r
	}
	if a, b := first.RotateKey(), first.RotateKey(); a.Key == b.Key {
		t.Error("the new key can be derived from the old one")
	}
	if other := (Room{Name: golden.Name}); other.ID() == golden.ID() {
		t.Error("two rooms of one name are the same")
	}
}
