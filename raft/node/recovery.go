package node

// Recovery is what a server stores, besides Raft's state, to notice and survive a loss of storage.
type Recovery struct {
	// Suspect and Lost are the reasons why the storage may have lost something, or certainly has. While one is not
	// empty, the server recovers.
	Suspect string `json:"suspect"`
	Lost    string `json:"lost"`
	// Watermarks is what the other voters have stored, encoded by the node.
	Watermarks string `json:"watermarks"`
}

// RecoveryStorage is a Storage that keeps a Recovery. With any other Storage, a server forgets at each restart
// that it was recovering, and what the others have stored.
type RecoveryStorage interface {
	// LoadRecovery returns the last Recovery that was saved. The storage sets Suspect or Lost if it has found damage.
	LoadRecovery() Recovery
	// SaveRecovery returns at once. The Recovery becomes durable soon, and no later than the next Save, which fails
	// if that is impossible.
	SaveRecovery(Recovery)
}
