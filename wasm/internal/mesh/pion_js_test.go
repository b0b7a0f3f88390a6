package mesh

import "testing"

func TestConnectionCarriesFramesInABrowser(t *testing.T) { connectionCarriesFrames(t) }
