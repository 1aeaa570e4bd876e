// Package chart holds the style of the plots in reports.
package chart

import (
	"bytes"
	"image/color"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// The size of a plot.
const (
	Width  = 18 * vg.Centimeter
	Height = 9 * vg.Centimeter
)

// colors is a palette that is safe for red-green color blindness (Okabe and Ito, 2008).
var colors = []color.RGBA{
	{0x00, 0x72, 0xb2, 0xff}, {0xd5, 0x5e, 0x00, 0xff}, {0x00, 0x9e, 0x73, 0xff}, {0xcc, 0x79, 0xa7, 0xff},
	{0xe6, 0x9f, 0x00, 0xff}, {0x56, 0xb4, 0xe9, 0xff}, {0xb0, 0xa0, 0x00, 0xff}, {0x66, 0x66, 0x66, 0xff},
	{0x88, 0x22, 0x55, 0xff},
}

// Color returns the color of the i-th series.
func Color(i int) color.RGBA { return colors[i%len(colors)] }

// SVG renders a plot as an inline SVG element. The texts in it are escaped.
func SVG(p *plot.Plot) (string, error) {
	canvas := vgsvg.New(Width, Height)
	p.Draw(draw.New(canvas))
	var out bytes.Buffer
	if _, err := canvas.WriteTo(&out); err != nil {
		return "", err
	}
	// Strip the XML prolog, which is not allowed in HTML.
	text := out.String()
	return text[max(strings.Index(text, "<svg"), 0):], nil
}
