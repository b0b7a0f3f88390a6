package kv

import (
	"fmt"
	"strconv"
)

// append.go: logs within the map.
//
// An Append adds a value to the log that its key names. The key holds the number of the last value,
// and each value is an ordinary key of its own:
//
//	chat                  2
//	chat0000000000000001  hello
//	chat0000000000000002  good morning
//
// The Raft log decides the numbers, so concurrent Appends never conflict. Values that are no longer
// needed can be deleted like any other key, and their numbers are not used again.

// logDigits is the length of the number in a LogKey.
const logDigits = 16

// maxLogNumber is the highest number that has logDigits digits.
const maxLogNumber = 1e16 - 1

// LogKey returns the key of the nth value, from 1, that was appended to a log. The keys of one log
// sort in the order of their numbers.
func LogKey(log string, n uint64) string { return fmt.Sprintf("%s%0*d", log, logDigits, n) }

// append runs an Append. Its result has the number of the value.
func (m *Map) append(log, value string) Result {
	var last uint64
	if text, found := m.values.get(log); found {
		var err error
		if last, err = strconv.ParseUint(text, 10, 64); err != nil || last >= maxLogNumber {
			return refused("the key of the log has a value that is not its length")
		}
	}
	number := strconv.FormatUint(last+1, 10)
	writes := []Write{{Key: log, Value: number}, {Key: LogKey(log, last+1), Value: value}}
	if r := m.update(0, &Command{Batch: &Batch{Writes: writes}}); r.Code != OK {
		return r
	}
	return Result{Found: true, Value: number}
}
