package tstypes

import (
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

type order struct {
	Kind   string    `json:"kind"`
	ID     uint64    `json:"id,string"`
	Due    time.Time `json:"due,omitzero"`
	Items  []*item   `json:"items"`
	Secret string    `json:"-"`
}

type item struct {
	Size [2]int
}

func TestInterfacesDescribeTheJSON(t *testing.T) {
	got, err := File{
		Roots:    []any{order{}},
		Fields:   map[string]string{"tstypes.order.Kind": Union("buy", "sell")},
		Nullable: []string{"tstypes.order.Items"},
		Names:    map[string]string{"tstypes.order": "Order", "tstypes.item": "Item"},
	}.interfaces()
	must.Succeed(t, err)
	const want = `
/** tstypes.order */
export interface Order {
  kind: "buy" | "sell";
  id: string;
  due?: string;
  items: Item[] | null;
}

/** tstypes.item */
export interface Item {
  Size: number[];
}
`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNamingAMissingFieldIsAnError(t *testing.T) {
	for _, f := range []File{
		{Roots: []any{item{}}, Nullable: []string{"tstypes.item.Weight"}},
		{Roots: []any{item{}}, Fields: map[string]string{"tstypes.item.Weight": "number"}},
	} {
		if _, err := f.interfaces(); err == nil {
			t.Errorf("%+v is accepted", f)
		}
	}
}
