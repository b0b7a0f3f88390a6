package sim

import "time"

// clock is a server's clock. It is monotonic, but may have an offset and drift.
type clock struct {
	since time.Duration // the true time of the last change
	base  time.Duration // the clock's reading at that time
	rate  int64         // in thousandths of the true rate; 0 if it is stopped
}

// at returns the clock's reading at a given true time.
func (c *clock) at(true time.Duration) time.Duration {
	if c.rate == 1000 {
		return c.base + true - c.since
	}
	return c.base + time.Duration(int64(true-c.since)*c.rate/1000)
}

// set makes the clock jump ahead and changes its rate.
func (c *clock) set(now, jump time.Duration, rate int64) {
	c.base, c.since, c.rate = c.at(now)+jump, now, rate
}

// never is later than every other time.
const never = time.Duration(1<<63 - 1)

// when returns the true time at which the clock will have the given reading, or never if the clock is stopped.
func (c *clock) when(shown time.Duration) time.Duration {
	switch {
	case shown <= c.base:
		return c.since
	case c.rate == 0:
		return never
	case c.rate == 1000:
		return c.since + shown - c.base
	}
	return c.since + time.Duration((int64(shown-c.base)*1000+c.rate-1)/c.rate)
}
