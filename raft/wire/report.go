package wire

// maxReport is the longest Report.Text, in bytes.
const maxReport = 16 << 10

// Report is the content of a KindReport frame.
type Report struct {
	// WantsReply asks the receiver for its own report.
	WantsReply bool
	// Text is the sender's storage report, which package node encodes.
	Text string
}

// AppendReport appends a frame with a storage report.
func AppendReport(dst []byte, h Header, r Report) []byte {
	dst = append(appendHeader(dst, h, KindReport), 0)
	if r.WantsReply {
		dst[len(dst)-1] = 1
	}
	return appendBytes(dst, []byte(r.Text))
}

func (r *reader) report() Report {
	wantsReply := r.byte("wants reply")
	if wantsReply > 1 {
		r.fail("wants reply", ErrMalformed, "it is %d", wantsReply)
	}
	return Report{wantsReply == 1, string(r.bytes("report", maxReport))}
}
