package noder

import (
	"cmd/compile/internal/base"
	"cmd/compile/internal/syntax"
	"strings"
)

// addLoopChecks inserts a call of loopcheck.Tick at the start of each loop body, if the package is a student's.
func addLoopChecks(noders []*noder) {
	if !strings.HasPrefix(base.Ctxt.Pkgpath, "myraft") {
		return
	}
	const alias = "tabraftLoopcheck"
	for _, p := range noders {
		hasLoops := false
		syntax.Inspect(p.file, func(n syntax.Node) bool {
			if loop, ok := n.(*syntax.ForStmt); ok {
				hasLoops = true
				tick := &syntax.SelectorExpr{X: syntax.NewName(loop.Pos(), alias),
					Sel: syntax.NewName(loop.Pos(), "Tick")}
				tick.SetPos(loop.Pos())
				call := &syntax.CallExpr{Fun: tick}
				call.SetPos(loop.Pos())
				stmt := &syntax.ExprStmt{X: call}
				stmt.SetPos(loop.Pos())
				loop.Body.List = append([]syntax.Stmt{stmt}, loop.Body.List...)
			}
			return true
		})
		if hasLoops {
			path := &syntax.BasicLit{Value: `"tabraft/raft/lab/harness/loopcheck"`, Kind: syntax.StringLit}
			path.SetPos(p.file.Pos())
			decl := &syntax.ImportDecl{LocalPkgName: syntax.NewName(p.file.Pos(), alias), Path: path}
			decl.SetPos(p.file.Pos())
			p.file.DeclList = append([]syntax.Decl{decl}, p.file.DeclList...)
		}
	}
}
