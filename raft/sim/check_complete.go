package sim

// Leader Completeness: "if a log entry is committed in a given term, then that
// entry will be present in the logs of the leaders for all higher-numbered
// terms" (Figure 3).

func (w *world) checkComplete(s *server) {
	i := w.committed()
	for i > 0 && w.commits[i].committedIn >= s.view.Term {
		i--
	}
	if i == 0 {
		return
	}
	// By Log Matching, a leader that has this entry also has all entries before it.
	if term, known := s.core.Term(i); known && term != w.commits[i].Term || i > s.view.LastIndex {
		w.fail(ruleComplete, "server %d leads in term %d without entry %d/%d, committed in term %d",
			s.name(), s.view.Term, i, w.commits[i].Term, w.commits[i].committedIn)
	}
}
