package suite

import "tabraft/raft/lab/harness/rules"

// groups.go: what a Subject with several groups of servers uses, beside api.go.

// AddServers gives more servers the next numbers. It must be called before any of them starts. names are for reports:
// "1 of group 2".
func (l *Base) AddServers(names ...string) {
	for _, name := range names {
		l.asServer = append(l.asServer, l.label(name))
	}
}

// WatchGroup returns an observer for the Raft of one more group. name begins its findings. A certain breach of a rule
// fails the test.
func (l *Base) WatchGroup(group int, name string, servers int) (w *rules.Observer) {
	cfg := l.rules
	cfg.Group, cfg.Name, cfg.Servers = group, name, servers
	cfg.OnViolation = func(f rules.Finding) {
		if l.ruleBroken(f) {
			l.ExplainWith(w)
		}
	}
	w = rules.New(cfg)
	return w
}

// ExplainWith names the observer that explains the failure and draws its story. Without it, that is Watch. Only the first
// call counts.
func (l *Base) ExplainWith(w *rules.Observer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.suspect == nil {
		l.suspect = w
	}
}

// HasExplainer reports whether Suspect was called.
func (l *Base) HasExplainer() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.suspect != nil
}

// CallAs is like Ask, for somebody who is no client.
func (l *Base) CallAs(who, what string, f func()) {
	l.callAs(l.label(who), who, what, f)
	l.check()
}
