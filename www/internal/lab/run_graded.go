package lab

import (
	"fmt"
	"path/filepath"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/grade"
)

// refuseSubmission returns an error if the code that lab run would test is in a graded folder. It is then a student's,
// and would run with the teacher's rights.
func refuseSubmission(files builder.Reading) error {
	// The code that is found can lie below the folder that was named, and a checkout's tests need not have any.
	for _, locate := range []func() (builder.Location, error){files.Named, files.Locate} {
		l, err := locate()
		at := l.Path(l.Folder)
		if err != nil || !filepath.IsAbs(at) { // a link is in no folder
			continue
		}
		if overview := grade.OverviewAbove(at); overview != "" {
			return fmt.Errorf("%s is in a folder of graded submissions, and this command has no sandbox.\n"+
				"To repeat a failure safely, open %s, choose the student, "+
				"and follow the link \"Reproduce it in the lab\".\n"+
				"To run code that you trust, copy it out of that folder", at, overview)
		}
	}
	return nil
}
