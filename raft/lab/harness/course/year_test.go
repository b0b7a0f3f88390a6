package course

import (
	"strings"
	"testing"
)

func TestParseYear(t *testing.T) {
	for text, want := range map[string]Year{
		"2016": 2016, "COS-418": 2016, "cos418": 2016, "2031": 2031, "2015": 0, "": 0, "twenty": 0, "0": 0,
	} {
		if got, err := ParseYear(text); got != want || (err == nil) != (want != 0) {
			t.Errorf("%q is %v, %v; want %d", text, got, err, want)
		}
	}
	if s := Year(2016).String(); !strings.Contains(s, "COS-418") {
		t.Error(s)
	}
}

func TestYearOfNumber(t *testing.T) {
	for function, want := range map[string]Year{
		"TestBasicAgree2B": 2017, "TestPersist13C": 2024, "TestBasicAgree": 0, "TestBasic9A": 0, "BasicAgree2B": 0,
	} {
		if got := YearOfNumber(function, func(l Labs) int { return l.Raft }); got != want {
			t.Errorf("%s is of %d, want %d", function, got, want)
		}
	}
}
