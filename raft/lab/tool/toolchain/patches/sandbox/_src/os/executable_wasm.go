package os

func executable() (string, error) {
	return "/tmp/raft.test", nil
}
