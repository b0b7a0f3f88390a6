package gradebook

import (
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// gradeFolders returns scorecards for folders with the given names. The first has 1 point, the second 2, and so on.
func gradeFolders(t *testing.T, names ...string) (all []*Grade) {
	t.Helper()
	dir, points := t.TempDir(), map[string]float64{}
	for i, name := range names {
		must.Succeed(t, toolchain.WriteFiles(dir, files{name + "/raft.go": ""}))
		points[name] = float64(i + 1)
	}
	for _, s := range found(t, dir) {
		all = append(all, &Grade{Identity: s.Identity, Points: points[s.Name], MaxPoints: 50})
	}
	return all
}

func TestStudentNumberInsideAName(t *testing.T) {
	for claim, c := range map[string]struct{ folders, table, says string }{
		"number and name in any order": {
			folders: "2023010001 2023010002_学生乙 学生丙2023010003实验3 lab3-２０２３０１０００４-final",
			table:   "学号,姓名,成绩\n2023010001,学生甲,<1>\n2023010002,学生乙,<2>\n2023010003,学生丙,<3>\n2023010004,学生丁,<4>\n",
		},
		"numbers with letters": {
			folders: "lab3_u2023001_jane A0123456X-raft xu2023002",
			table:   "Student ID,Grade\nU2023001,<1>\nA0123456X,<2>\nU2023002,\n",
			says:    "missing U2023002; unknown xu2023002",
		},
		"an unknown title counts beside the name": {
			folders: "7654321_Иванов_Иван 7654322_лаба",
			table:   "Шифр,Фамилия,Имя,Оценка\n7654321,Иванов,Иван,<1>\n7654322,Петров,Пётр,\n",
			says:    "missing Петров Пётр; unknown 7654322_лаба",
		},
		"a part of a longer number is not found": {
			folders: "7654321_a 176543229_b",
			table:   "学号,成绩\n7654321,<1>\n7654322,\n",
			says:    "missing 7654322; unknown 176543229_b",
		},
		"a short number is not searched for": {
			folders: "7654321_a lab3_2026",
			table:   "学号,成绩\n7654321,<1>\n3,\n2026,\n",
			says:    "missing 3, 2026; unknown lab3_2026",
		},
		"a date is not a number": {
			folders: "raft_20260301 学生乙_20260302 20260304_学生丁 20269905-学生戊-20260303",
			table: "学号,姓名,成绩\n20260301,学生甲,\n20269902,学生乙,\n20260302,学生己,\n20260303,学生丙,\n" +
				"20260304,学生丁,<3>\n20269905,学生戊,<4>\n",
			says: "doubts 学生甲 (perhaps raft_20260301), 学生乙 (perhaps 学生乙_20260302); missing 学生己, 学生丙",
		},
		"a classmate's file shows that it is no date": {
			folders: "20260301_lab3 20269902_lab3",
			table:   "学号,成绩\n20260301,<1>\n20269902,<2>\n",
		},
		"the number is another student's": {
			folders: "2023010001_学生甲 2023010001_学生乙 2023010003_学生丙丙",
			table:   "学号,姓名,成绩\n2023010001,学生甲,<1>\n2023010002,学生乙,\n2023010003,学生丙,\n2023010004,学生丙丙,\n",
			says:    "doubts 学生乙 (perhaps 2023010001_学生乙), 学生丙丙 (perhaps 2023010003_学生丙丙); missing 学生丙",
		},
		"two rows have the number": {
			folders: "7654321_raft",
			table:   "学号,姓名,成绩\n7654321,学生甲,\n7654321,学生乙,\n",
			says:    "doubts 学生甲 (perhaps 7654321_raft), 学生乙 (perhaps 7654321_raft)",
		},
		"a file has two numbers": {
			folders: "7654321+7654322学生甲",
			table:   "学号,姓名,成绩\n7654321,学生甲,\n7654322,学生乙,\n",
			says:    "doubts 学生甲 (perhaps 7654321+7654322学生甲), 学生乙 (perhaps 7654321+7654322学生甲)",
		},
		"two files have the number": {
			folders: "7654321_a 7654321-b",
			table:   "学号,成绩\n7654321,\n",
			says:    "doubts 7654321 (perhaps 7654321-b or 7654321_a)",
		},
		"a partner's number is ignored": {
			folders: "7654321_raft",
			table:   "学号,姓名,队友学号,成绩\n7654321,学生甲,7654322,<1>\n7654322,学生乙,7654321,\n",
			says:    "missing 学生乙",
		},
	} {
		list := notInInput.ReplaceAllString(c.table, "")
		got, err := FillTable([]byte(list), TableOptions{Max: 50}, gradeFolders(t, strings.Fields(c.folders)...))
		if err != nil {
			t.Errorf("%s: %v", claim, err)
		} else if string(got.Table) != notInResult.ReplaceAllString(c.table, "") || got.says() != c.says {
			t.Errorf("%s:\n%s\nsays %q", claim, got.Table, got.says())
		}
	}
}
