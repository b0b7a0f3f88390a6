package tab

// AcceptLoss lets a server that recovers from a loss of storage go on with any majority: see node.Node.AcceptLoss.
func (s *Server) AcceptLoss() {
	if r, _ := s.current(); r != nil {
		r.node.AcceptLoss()
	}
}
