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
	cfg.OnViolation = func(f rules.Finding) { l.ruleBroken(w, f) }
	w = rules.New(cfg)
	return w
}

// ExplainWith selects the watch of the group that the report of a failure shows. Only the first call counts.
func (l *Base) ExplainWith(w *rules.Observer) { l.explainer.CompareAndSwap(nil, w) }

// HasExplainer reports whether ExplainWith was called.
func (l *Base) HasExplainer() bool { return l.explainer.Load() != nil }

// CallAs is like Ask, for somebody who is no client.
func (l *Base) CallAs(who, what string, f func()) {
	l.callAs(l.label(who), who, what, f)
	l.check()
}
