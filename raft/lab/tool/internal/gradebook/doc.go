// Package gradebook reads and writes the files of learning platforms and spreadsheets: it finds the students in a
// download, matches them with the rows of a table, and fills in their grades. It never builds or runs a submission.
//
//	submissions.go   finds the submissions in a download; platforms.go knows each platform's file names
//	table.go         fills a gradebook: grid.go and xlsx.go read it, layout.go and people.go find its columns,
//	                 scale.go the maximum grade, and match.go the students; upload.go writes the file to import
//	exports.go       the platforms' formats, whose headers are in headers.go; title.go reads an added column
//	feedback.go      packs the students' pages for a bulk upload
//	instructions.go  tells the teacher how to upload the files
//	pointsfile.go    splits the teacher's table of points into names and values
package gradebook
