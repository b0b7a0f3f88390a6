// Package released lists the releases whose stored data every later version must open without loss, and the samples of
// that data which the repository keeps. The tests of stored data take their cases from this list.
//
// To add a release, append it to All, and store its samples where each Kind says. Never change a stored sample.
//
// This package is no API for other modules.
package released

// A Kind is a kind of sample, or a set of such kinds.
type Kind uint

// The samples of these kinds are in www/e2e/testdata/released/COMMIT, whose files www/e2e/released.go describes, unless
// a comment names another place.
const (
	// Room is a room in the storage of a browser and in the folder of a `tabraft peer`.
	Room Kind = 1 << iota
	// Updates means that the Room also has the keys a, b and n, which were written by updates and under a lock.
	Updates
	// Machine means that the Room also has the machine "sum".
	Machine
	// IndexedDB is another room, whose servers have their logs in IndexedDB.
	IndexedDB
	// Lab is a student's work, in the storage of a browser and saved as a file.
	Lab
	// Links is a link of each form.
	Links
	// Class is a class in the browsers of a teacher and a student, and saved as a file.
	Class
	// LabFolder is what `tabraft lab new` wrote, in www/internal/lab/testdata/new-COMMIT.txtar.
	LabFolder
	// Server is the directories and the backup of a Go cluster, in raft/server/testdata/COMMIT.
	Server
	// Tickets is the same for a cluster with its state in databases, in raft/server/example/testdata/COMMIT.
	Tickets
	// Game is the React guide's game in the browser of its creator, from the last release with <RoomProvider invitation>.
	Game
	// SharedComputer is a browser that three students have used, from the last release with one set of work.
	SharedComputer
)

// A Release is a version of tabraft that has stored data.
type Release struct {
	// Commit names the release and its samples.
	Commit string
	// Samples are the kinds of samples that the release has.
	Samples Kind
	// NumberedKeys is how many keys, starting with "key 000", were written to the Room.
	NumberedKeys int
	// Nightly is set if only the nightly tier opens the samples in browsers, which keeps the gate short.
	Nightly bool
}

// All lists the releases, oldest first.
var All = []Release{
	{Commit: "8f2d2fd", NumberedKeys: 300, Samples: Room},
	{Commit: "eb58020", NumberedKeys: 320, Samples: Room | Lab | Links},
	{Commit: "0721c3f", NumberedKeys: 320, Samples: Room | Updates | Lab | Class, Nightly: true},
	{Commit: "027124a", NumberedKeys: 320, Samples: Room | Updates | Lab | Class | LabFolder | Server, Nightly: true},
	{Commit: "2fa023a", NumberedKeys: 320, Samples: inBrowsers | Server, Nightly: true},
	{Commit: "c78f291", NumberedKeys: 320, Samples: inBrowsers | Server, Nightly: true},
	{Commit: "ffe65fcf", NumberedKeys: 320, Samples: inBrowsers | Server, Nightly: true},
	{Commit: "7aa63890", NumberedKeys: 320, Samples: inBrowsers | Server},
	{Commit: "f66aaab1", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "dc6af88b", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "3d486661", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "98e5dd52", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "d99a9cbd", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets | IndexedDB},
	{Commit: "c99b65aa", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "68cfe4d4", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "88a2a09c", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets},
	{Commit: "2d06a34f", NumberedKeys: 320, Samples: inBrowsers | Server | Tickets | Game | SharedComputer},
}

// inBrowsers are the samples from browsers that most releases have.
const inBrowsers = Room | Updates | Machine | Lab | Class

// Has reports whether the release has a sample of the given kind.
func (r Release) Has(kind Kind) bool { return r.Samples&kind != 0 }

// With returns the releases that have a sample of the given kind, oldest first.
func With(kind Kind) []Release {
	var releases []Release
	for _, r := range All {
		if r.Has(kind) {
			releases = append(releases, r)
		}
	}
	return releases
}
