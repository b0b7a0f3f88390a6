package kvsuite

import (
	"fmt"
	"testing"
)

func TestGroupsOfRooms(t *testing.T) {
	for servers, want := range map[int]string{
		1: "[[0]]", 2: "[[0] [1]]", 3: "[[0 1] [2]]", 5: "[[0 1 2] [3 4]]", 6: "[[0 1 2] [3 4 5]]",
		7: "[[0 1 2 3] [4 5 6]]", 9: "[[0 1 2] [3 4 5] [6 7 8]]",
	} {
		if got := fmt.Sprint(groupsOf(servers)); got != want {
			t.Errorf("%d servers: %s, want %s", servers, got, want)
		}
	}
}
