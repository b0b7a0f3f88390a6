package grade

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

func TestPartIsAcceptedOnlyWithANumberThatItsLabHasHad(t *testing.T) {
	for settings, numbers := range map[string]string{
		"": "23", "year 2023": "2", "year 2026": "3", "year 2030": "3", "year COS-418": "2",
		"service kvsrv": "2", "service kvsrv1": "2", "service kvraft\nyear 2024": "34", "service kvraft\nyear 2023": "34",
		"service kvraft1": "4", "service rsm": "4", "service shardkv": "45", "service shardctrler": "45",
		"service shardkv1": "5",
	} {
		for _, number := range strings.Fields("0 1 2 3 4 5 6 9 33") {
			_, err := ParsePoints(nil, fmt.Appendf(nil, "%sa 10\n%s\n", number, settings))
			if (err == nil) != strings.Contains(numbers, number) {
				t.Errorf("%sA with %q: %v", number, settings, err)
			}
		}
		if _, err := ParsePoints(nil, []byte("A 10\n"+settings)); err != nil {
			t.Errorf("A with %q: %v", settings, err)
		}
	}
}

func TestRefusalOfAnotherLabsNameGivesLinesThatWork(t *testing.T) {
	for text, want := range map[string]string{
		"4A 10": "kvraft1 kvraft shardkv", "5B 10": "shardkv1 shardkv", "year 2023\n3A 10": "kvraft",
		"TestBasic4A 10": "kvraft1 kvraft", "1A 10": "", "TestNothing 1": "",
	} {
		_, err := ParsePoints(nil, []byte(text))
		if err == nil {
			t.Fatalf("%q is accepted", text)
		}
		var services []string
		for _, advice := range regexp.MustCompile(`"service (\w+)" and "(year \d+)"`).FindAllStringSubmatch(err.Error(), -1) {
			services = append(services, advice[1])
			points := strings.TrimPrefix(text, "year 2023\n")
			p, err := ParsePoints(nil, []byte(points+"\nservice "+advice[1]+"\n"+advice[2]))
			if err != nil || !strings.Contains(p.Lab(), "("+advice[1]+")") {
				t.Errorf("%q with %s: %+v, %v", text, advice[0], p, err)
			}
		}
		if strings.Join(services, " ") != want {
			t.Errorf("%q: %v", text, err)
		}
	}
	for text, want := range map[string]string{
		"service kvraft1\n3A 1": "for Raft, delete",
		"service kvraft\n4B 1":  `"year 2024"`, // which was the part with snapshots, and is now the one without
	} {
		if _, err := ParsePoints(nil, []byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestCoursesRaftIsNotGradedForAnotherLabsPart(t *testing.T) {
	tier.Lab(t)
	c := sampleCourse(t) // its tests end in 1A
	for part, isRafts := range map[string]bool{"1A": true, "3A": true, "4A": false, "5A": false} {
		if p, err := ParsePoints(c, []byte(part+" 1")); (err == nil) != isRafts || isRafts && p.Service != "" {
			t.Errorf("%s: %v", part, err)
		}
	}
}
