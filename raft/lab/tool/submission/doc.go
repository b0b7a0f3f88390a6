// Package submission handles the files of a student's Raft:
//
//   - [TakeOver] finds the student's own files in a course's checkout and changes them for the lab.
//   - [Archive] puts them into one file.
//   - [Explain] explains the compiler's errors about them.
//
// The package uses no disk and starts no program, so pages can use it as well as commands.
//
// A checkout looks like this, by year. The student chooses the name of the folder above it.
//
//	2016-2019, COS-418  src/raft   no go.mod (GOPATH); imports "labrpc"
//	2020                src/raft   no go.mod; imports "../labrpc"
//	2021, 2022          src/raft   module 6.824
//	2023, 2024          src/raft   module 6.5840
//	2025, 2026          src/raft1  module 6.5840; Persister and ApplyMsg are in separate packages
package submission
