package rules

// The paper gives the first entry the index 1, and uses 0 for none. The tests demand those indexes from Start and in
// ApplyMsg, but in its own messages and variables a correct Raft may count differently, for example from -1.
//
// In this package an index of type int is the paper's, and one of type ownIndex is the student's. Only a numbering
// converts between the two. Compare the paper's indexes, and quote the student's.

// An ownIndex is an index as it stands in a message or a variable of the student's Raft.
type ownIndex int

// A numbering is one way to count the entries of a log. The zero value is the paper's.
type numbering struct {
	shift int // how much higher the paper's indexes are
}

// numberingFrom returns the numbering in which an empty log ends at the given index.
func numberingFrom(empty ownIndex) numbering { return numberingWhere(empty, 0) }

// numberingWhere returns the numbering in which own stands for one of the paper's indexes.
func numberingWhere(own ownIndex, index int) numbering { return numbering{shift: index - int(own)} }

func (n numbering) toPaper(index ownIndex) int { return int(index) + n.shift }

func (n numbering) toOwn(index int) ownIndex { return ownIndex(index - n.shift) }
