package os

var (
	onWrite func(*File, []byte) bool
	onExit  func(int)
)

// Observe registers callbacks for File.Write and Exit. If write returns true, the data is not written to the file.
func Observe(write func(*File, []byte) bool, exit func(int)) {
	if onWrite == nil {
		onWrite, onExit = write, exit
	}
}
