package e2e

import (
	"bytes"
	"cmp"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"maps"
	"slices"
)

// quantize reduces images to a common palette of their 255 most frequent colors. Pages have few colors, so only the
// edges of letters change.
func quantize(images ...*image.RGBA) (reduced []*image.Paletted) {
	count := map[color.RGBA]int{}
	for _, img := range images {
		for i := 0; i < len(img.Pix); i += 4 {
			count[pixel(img, i)]++
		}
	}
	frequent := slices.SortedFunc(maps.Keys(count), func(a, b color.RGBA) int {
		return cmp.Or(count[b]-count[a], cmp.Compare(a.R, b.R), cmp.Compare(a.G, b.G), cmp.Compare(a.B, b.B))
	})
	var palette color.Palette
	for _, c := range frequent[:min(255, len(frequent))] {
		palette = append(palette, c)
	}
	index := map[color.RGBA]uint8{}
	for c := range count {
		index[c] = uint8(palette.Index(c))
	}
	for _, img := range images {
		small := image.NewPaletted(img.Rect, palette)
		for i := range small.Pix {
			small.Pix[i] = index[pixel(img, 4*i)]
		}
		reduced = append(reduced, small)
	}
	return reduced
}

func pixel(img *image.RGBA, offset int) color.RGBA {
	return color.RGBA{img.Pix[offset], img.Pix[offset+1], img.Pix[offset+2], 255}
}

func encodePNG(img *image.RGBA) ([]byte, error) {
	var out bytes.Buffer
	err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, quantize(img)[0])
	return out.Bytes(), err
}

// encodeGIF encodes a looping animation, with delays in hundredths of a second. Pixels that do not change between
// frames become transparent, which compresses well.
func encodeGIF(images []*image.RGBA, delays []int) ([]byte, error) {
	frames := quantize(images...)
	palette := append(frames[0].Palette, color.Transparent)
	for n := len(frames) - 1; n >= 0; n-- {
		frames[n].Palette = palette
		for i := range frames[n].Pix {
			if n > 0 && frames[n].Pix[i] == frames[n-1].Pix[i] {
				frames[n].Pix[i] = uint8(len(palette) - 1)
			}
		}
	}
	var out bytes.Buffer
	err := gif.EncodeAll(&out, &gif.GIF{Image: frames, Delay: delays,
		Disposal: bytes.Repeat([]byte{gif.DisposalNone}, len(frames))})
	return out.Bytes(), err
}
