package grade

import (
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestTableIsKeptIfItsSuccessorLosesAGrade(t *testing.T) {
	const header, first = "name,points,of,note,id,beyond the course\n", "a,0,10,,1,\nb,10,10,,2,\nc,,10,stopped,3,\n"
	for rows, isKept := range map[string]bool{
		"a,0,10,late,1,\nb,10,10,,2,\nc,5,10,,3,\nd,1,10,,4,\n": false, // only further grades
		"a,10,10,,1,\nb,10,10,,2,\n":                            true,  // new code
		"a,,10,stopped,1,\nb,,10,stopped,2,\n":                  true,  // an interruption
		"a,0,10,,1,\n":                                          true,  // a missing folder
		"a,0,10,,1,\nb,10,10,,7,\n":                             true,  // another student of that name
	} {
		dir := t.TempDir()
		for _, table := range []string{first, rows} {
			must.Succeed(t, Tables(dir).Write(filepath.Join(dir, TableFile), []byte(header+table), "lab 3A"))
		}
		if _, _, previous := Tables(dir).Kept(); (len(previous) == 1) != isKept {
			t.Errorf("after the rows %q, it has kept %q", rows, previous)
		}
	}
}
