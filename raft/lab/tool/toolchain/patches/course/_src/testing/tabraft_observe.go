package testing

var (
	onFail func()
	onEnd  func(string, bool, bool)
)

// Observe registers callbacks for the failure and the end of a test.
func Observe(fail func(), end func(name string, failed, skipped bool)) {
	if onFail == nil {
		onFail, onEnd = fail, end
	}
}
