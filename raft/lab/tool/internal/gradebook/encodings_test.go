package gradebook

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"

	"tabraft/raft/testkit/must"
)

// namesByCodePage has a name that each of Excel's plain CSV formats can hold.
var namesByCodePage = map[encoding.Encoding]string{
	charmap.Windows1252: "Jürgen Müller", charmap.Windows1250: "Jiří Šťastný", charmap.Windows1251: "Иван Петров",
	charmap.Windows1253: "Νίκος Παππάς", charmap.Windows1254: "Ayşe Yılmaz", charmap.Windows1255: "דוד כהן",
	charmap.CodePage850: "José Muñoz", charmap.Macintosh: "Zoë Lefèvre", simplifiedchinese.GBK: "学生甲",
	traditionalchinese.Big5: "學生甲", japanese.ShiftJIS: "山田太郎", korean.EUCKR: "김민준",
}

func listWith(name string) string { return "Name;Grade\r\nJane Doe;<5>\r\n" + name + ";<10>\r\n" }

func encoded(t *testing.T, e encoding.Encoding, text string) []byte {
	t.Helper()
	file, err := e.NewEncoder().Bytes([]byte(text))
	must.Succeed(t, err)
	return file
}

func TestCodePageIsRefusedWithItsLineAndTheRemedy(t *testing.T) {
	for page, name := range namesByCodePage {
		file := encoded(t, page, notInInput.ReplaceAllString(listWith(name), ""))
		_, ofTable := FillTable(file, TableOptions{Max: 50}, marks(t, "Jane Doe, , 5\n"+name+", , 10"))
		_, ofPoints := ReadPointsLines(file)
		for _, err := range []error{ofTable, ofPoints} {
			if err == nil || !strings.Contains(err.Error(), "line 3 is not UTF-8; save it as CSV UTF-8 or .xlsx") {
				t.Errorf("%v: %v", page, err)
			}
		}
	}
}

func TestUnicodeIsWrittenBackAsItWasSaved(t *testing.T) {
	for _, e := range []encoding.Encoding{unicode.UTF8, unicode.UTF8BOM,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM)} {
		for _, name := range namesByCodePage {
			got, err := FillTable(encoded(t, e, notInInput.ReplaceAllString(listWith(name), "")), TableOptions{Max: 50},
				marks(t, "Jane Doe, , 5\n"+name+", , 10"))
			must.Succeed(t, err)
			if want := encoded(t, e, notInResult.ReplaceAllString(listWith(name), "")); string(got.Table) != string(want) {
				t.Errorf("%v: %q, want %q", e, got.Table, want)
			}
		}
	}
}
