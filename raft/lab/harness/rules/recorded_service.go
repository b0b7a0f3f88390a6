package rules

import (
	"slices"

	"tabraft/raft/lab/harness/record"
)

// A serviceStep is a "ran" event in which a service's code ran, with the remarks that it would add to a chain.
type serviceStep struct {
	event   TimelineEvent
	remarks []Remark
}

// lastActions returns the last write of a service's variable in a step, if there is one, and the step's last line.
func (b *recordingBuilder) lastActions(s *record.Step) (remarks []Remark) {
	for _, w := range slices.Backward(s.Writes) {
		if !w.Variable.OfRaft && w.Value != "" {
			remarks = append(remarks, b.remark(w.Line, w.At, writeText(w)))
			break
		}
	}
	return append(remarks, b.remark(lastOuterLine(s), s.At, "got as far as this line"))
}

// explainService replaces the chain with the service's actions at the time of the violation. This is a separate step
// because package causes finds the violation only after the timeline has been built.
func (r *Recording) explainService(events []TimelineEvent, cause *Finding) {
	const tolerance = 0.02                                          // milliseconds
	if r == nil || r.Rule == "" && r.Code != nil && r.Stall == "" { // keep a chain that explains a deadlock or a panic
		return
	}
	for _, e := range events {
		delete(e, "remarks")
	}
	r.Rule, r.Chain, r.Code, r.Start, r.Sources, r.Stall = cause.Rule, nil, nil, 0, nil, ""
	for _, step := range slices.Backward(r.serviceSteps) {
		if early := milliseconds(cause.At) - step.event.at(); step.event["server"] == cause.Server &&
			-tolerance < early && early < tolerance {
			r.startAt(step)
			return
		}
	}
}

// explainClerk starts an empty chain at the last step of a client that is still waiting for its Clerk.
func (r *Recording) explainClerk(client int) {
	if r == nil || r.Code != nil {
		return
	}
	for _, step := range slices.Backward(r.serviceSteps) {
		if step.event["server"] == firstClientLane+client {
			r.startAt(step)
			return
		}
	}
}

func (r *Recording) startAt(step serviceStep) {
	r.Chain, r.Code, r.Start = step.remarks, step.remarks[0].Code, step.remarks[0].Line
	step.event["remarks"] = []int{0, 1}[:len(r.Chain)]
}
