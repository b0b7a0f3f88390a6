package runtime

var onPanic func(any)

// Observe registers f to be called before a panic terminates the program.
func Observe(f func(any)) {
	if onPanic == nil {
		onPanic = f
	}
}
