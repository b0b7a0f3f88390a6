package sim

import "tabraft/raft"

// Every transfer finishes or is aborted: "if leadership transfer does not complete after about an election timeout, the
// prior leader aborts the transfer and resumes" (dissertation, 3.10).

// noteTransfer records when a leader began a transfer.
func (w *world) noteTransfer(s *server, was *raft.View) {
	if s.view.Transferring != was.Transferring {
		s.transferSince = w.localTime(s)
	}
}

// checkTransferEnds checks a server whose timer has just fired.
func (w *world) checkTransferEnds(s *server) {
	if to := s.view.Transferring; to != raft.None &&
		w.localTime(s) >= s.transferSince+s.cfg.ElectionTimeout+2*w.set.BroadcastTime {
		w.fail(ruleTransferEnd, "server %d has been making way for server %d for %v",
			s.name(), to, w.localTime(s)-s.transferSince)
	}
}

// checkNotTransferring is called after s has accepted a command or a membership change. It must not do so during a
// leadership transfer, because the target would lack the entry.
func (w *world) checkNotTransferring(s *server) {
	if to := s.view.Transferring; to != raft.None {
		w.fail(ruleTransferRefuses, "server %d takes a command while it makes way for server %d", s.name(), to)
	}
}
