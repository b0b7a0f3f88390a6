package gradebook

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// maxWorkbook limits the uncompressed size of a workbook, in bytes. Within that limit excelize uses no temporary files,
// so the workbook need not be closed.
const maxWorkbook = 64 << 20

func openWorkbook(file []byte) (*excelize.File, error) {
	limits := excelize.Options{UnzipSizeLimit: maxWorkbook, UnzipXMLSizeLimit: maxWorkbook}
	return excelize.OpenReader(bytes.NewReader(file), limits)
}

// readWorkbook returns a grid for each visible sheet of an .xlsx file. limit is the maximum of its uncompressed size.
func readWorkbook(file []byte, limit uint64) (all []*grid, err error) {
	if z, err := zip.NewReader(bytes.NewReader(file), int64(len(file))); err == nil {
		size := uint64(0)
		for _, f := range z.File {
			if size += min(f.UncompressedSize64, limit+1); size > limit {
				return nil, fmt.Errorf("unpacked, it is larger than %d MiB: save the sheet as CSV", limit>>20)
			}
		}
	}
	const advice = "it is not a workbook that can be read: save it as .xlsx or CSV"
	book, err := openWorkbook(file)
	if err != nil {
		return nil, fmt.Errorf("%s (%w)", advice, err)
	}
	cells := 0
	for _, sheet := range book.GetSheetList() {
		if visible, _ := book.GetSheetVisible(sheet); !visible {
			continue
		}
		rows, err := readSheet(book, sheet, &cells)
		if err != nil {
			return nil, fmt.Errorf("sheet %q: %w", sheet, err)
		}
		all = append(all, &grid{
			rows: rows, format: fmt.Sprintf("sheet %q", sheet), sheet: sheet,
			hasFormula: func(row, column int) bool {
				formula, _ := book.GetCellFormula(sheet, cellName(row, column))
				return formula != ""
			},
			isPercent: func(row, column int) bool { return hasPercentFormat(book, sheet, cellName(row, column)) },
			write:     func(edits []edit) ([]byte, error) { return writeWorkbook(book, sheet, edits) },
		})
	}
	if len(all) == 0 {
		return nil, errors.New(advice)
	}
	return all, nil
}

// readSheet returns the cells of a sheet as Excel shows them, but with all digits of long numbers. It adds their
// number to cells.
func readSheet(book *excelize.File, sheet string, cells *int) (all [][]string, err error) {
	rows, err := book.Rows(sheet)
	if err != nil {
		return nil, nil // a chart has a sheet of its own, without cells
	}
	defer rows.Close()
	for at := 0; rows.Next(); at++ {
		row, err := rows.Columns()
		if err != nil {
			return nil, err
		}
		if len(row) == 0 && at < excelize.TotalRows {
			continue
		}
		if *cells += at - len(all) + len(row); *cells > maxCells || at >= maxRows {
			return nil, errTooManyCells
		}
		all = append(all, make([][]string, at-len(all))...)
		for column, cell := range row {
			if exponent.MatchString(cell) {
				row[column] = unabbreviatedNumber(book, sheet, cellName(len(all), column), cell)
			}
		}
		all = append(all, row)
	}
	return all, rows.Error()
}

// exponent matches a number that a spreadsheet has shortened, such as the student number 2.02612E+11.
var exponent = regexp.MustCompile(`^\d(\.\d+)?E\+\d+$`)

// unabbreviatedNumber returns all digits of a cell's number, or the displayed text if the cell holds no number.
func unabbreviatedNumber(book *excelize.File, sheet, cell, shown string) string {
	raw, _ := book.GetCellValue(sheet, cell, excelize.Options{RawCellValue: true})
	if x, err := strconv.ParseFloat(raw, 64); err == nil && raw != shown {
		return FormatNumber(x)
	}
	return shown
}

// literalText matches the parts of a number format that are printed as they are.
var literalText = regexp.MustCompile(`"[^"]*"|\\.`)

func hasPercentFormat(book *excelize.File, sheet, cell string) bool {
	id, _ := book.GetCellStyle(sheet, cell)
	style, err := book.GetStyle(id)
	if err != nil {
		return false
	}
	if style.CustomNumFmt != nil {
		return strings.Contains(literalText.ReplaceAllString(*style.CustomNumFmt, ""), "%")
	}
	return style.NumFmt == 9 || style.NumFmt == 10 // the built-in 0% and 0.00%
}

func writeWorkbook(book *excelize.File, sheet string, edits []edit) ([]byte, error) {
	for _, e := range edits {
		if e.isPercent {
			e.points = math.Round(e.points*100) / 10_000
		}
		if err := book.SetCellFloat(sheet, cellName(e.row, e.column), e.points, -1, 64); err != nil {
			return nil, err
		}
	}
	recalculate := true // otherwise formulas that use the new grades would show stale values
	if err := book.SetCalcProps(&excelize.CalcPropsOptions{FullCalcOnLoad: &recalculate}); err != nil {
		return nil, err
	}
	out, err := book.WriteToBuffer()
	if err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// cellName returns a name such as B3, from indexes that start at 0.
func cellName(row, column int) string {
	name, _ := excelize.CoordinatesToCellName(column+1, row+1) // cannot fail for a cell that was read
	return name
}
