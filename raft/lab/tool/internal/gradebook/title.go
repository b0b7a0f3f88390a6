package gradebook

import (
	"cmp"
	"regexp"
	"strings"
)

// title.go: reads the maximum grade in the title of a column that the teacher has added to an export.

var (
	// titleMax captures the maximum in Lab 3 (out of 50), Lab 3 /50, Lab 3 (max. 50) and Lab 3 (50 points).
	titleMax = regexp.MustCompile(`(?i)(?:out of |[ (\[]/ ?|max\.?:? ?)` + numberPattern + `|` +
		`[(\[]` + numberPattern + ` ?(?:points|pts|punkte|marks)`)
	// leadingWord captures the word that follows such a number. A unitWord or a linkingWord leaves it a maximum.
	leadingWord = regexp.MustCompile(`^ ?(\pL+)`)
	unitWord    = regexp.MustCompile(`^(p|pts?|pkt|point|p[ou]nk?t.*|балл|total|percent|prozent|` +
		`out|of|for|de|possible|available|max|maxim.*)$`)
	linkingWord = regexp.MustCompile(`(?i)^(in[ck]l.*|ex[ck]l.*|with|without|plus|and|or|in|due|mit|ohne|und)$`)
	// percentTitle matches "Lab 3 (%)" and "Lab 3 in percent". weightTitle matches "Lab 3 (20%)", which states a weight
	// and not a unit.
	percentTitle = regexp.MustCompile(`(?i)(%|\b(percent(age)?|prozent|pct\.?))[)\]]?$`)
	weightTitle  = regexp.MustCompile(`(?i)(\d%|([(\[,:-]|\d ) ?[\d.,]+ (%|percent|prozent))[)\]]?$`)
)

// maxInTitle returns the maximum grade that the target column's title states, or 0.
func (t *table) maxInTitle() (float64, error) {
	title := t.head[t.target]
	if m := titleMax.FindStringSubmatch(title); m != nil {
		_, rest, _ := strings.Cut(title, m[0])
		next := leadingWord.FindStringSubmatch(rest)
		followsMax := strings.HasPrefix(strings.ToLower(m[0]), "max")
		namesOtherUnit := next != nil && !isAboutPoints(strings.ToLower(next[1])) && !linkingWord.MatchString(next[1])
		if followsMax && namesOtherUnit { // max 2 late days
			return 0, t.errNoMaximum()
		}
		return parseMaximum(cmp.Or(m[1:]...))
	}
	if isPercentTitle(title) {
		return 100, nil
	}
	return 0, nil
}

// isAboutPoints reports whether a lowercase word names points or their maximum.
func isAboutPoints(word string) bool {
	return unitWord.MatchString(word) || gradeName.MatchString(word)
}

func isPercentTitle(title string) bool {
	return percentTitle.MatchString(title) && !weightTitle.MatchString(title)
}
