package main

// An answer is the JSON that www/src/lab/workspace/reader.ts receives.
type answer struct {
	Files []file `json:"files"`
	// Whole is true for a complete Raft, and false for individual files.
	Whole bool `json:"whole"`
	// Notes are messages about skipped files, and about changes that the student must make by hand.
	Notes []string `json:"notes"`
	// Gaps lists the gaps that a saved Raft has although their comments are gone, as in "1,2,3".
	Gaps    string `json:"gaps"`
	Problem string `json:"problem"`
}

type file struct {
	Name string `json:"name"`
	Text string `json:"text"`
}
