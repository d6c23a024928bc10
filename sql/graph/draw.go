package graph

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Draw returns the graph as text. Rows flow from top to bottom. The first input of a stage is in
// the stage's own lane, and each further input comes in from the lane to its right:
//
//	| * source replies
//	| |
//	|/
//	* join
func (g *Graph) Draw() string {
	var b strings.Builder
	for i := range g.Stages {
		if s := &g.Stages[i]; s.Kind == Output {
			if b.Len() > 0 {
				b.WriteByte('\n')
			}
			g.draw(&b, s, "")
		}
	}
	if g.MissingPartitions > 0 {
		fmt.Fprintf(&b, "\nThe figures are incomplete, because %d of the partitions did not report.\n", g.MissingPartitions)
	}
	return b.String()
}

// draw draws a stage below its inputs. lanes are the lines that pass on its left.
func (g *Graph) draw(b *strings.Builder, s *Stage, lanes string) {
	for i, id := range s.Inputs {
		if i == 0 {
			g.draw(b, &g.Stages[id-1], lanes)
			continue
		}
		g.draw(b, &g.Stages[id-1], lanes+"| ")
		b.WriteString(lanes + "|/\n")
	}
	fmt.Fprintf(b, "%s* %s\n", lanes, s.Title)
	if s.Kind == Output {
		lanes += " "
	} else {
		lanes += "|"
	}
	for _, d := range slices.Concat(s.Details, s.figureLines()) {
		fmt.Fprintf(b, "%s   %-11s %s\n", lanes, d.Name, strings.ReplaceAll(d.Text, "\n", " "))
	}
}

func (s *Stage) figureLines() []Detail {
	f := s.Figures
	if f == nil {
		return nil
	}
	rows := fmt.Sprintf("in %s rows/s (%d in total), out %s rows/s (%d in total)", rate(f.RowsInPerSecond), f.RowsIn, rate(f.RowsOutPerSecond), f.RowsOut)
	if s.Place.Role == Passes {
		rows = fmt.Sprintf("%s rows/s (%d in total)", rate(f.RowsOutPerSecond), f.RowsOut)
	}
	if f.State == nil {
		return []Detail{{"throughput", rows}}
	}
	state := size(f.State.MemoryBytes) + " in memory"
	if f.State.SpilledBytes > 0 {
		state += ", " + size(f.State.SpilledBytes) + " spilled to disk"
	}
	if keys := f.State.Keys; keys == 1 {
		state += ", 1 key"
	} else if keys > 1 {
		state += fmt.Sprintf(", %d keys", keys)
	}
	return []Detail{{"throughput", rows}, {"state size", state}}
}

// rate has more decimals for small rates, so that one row a minute does not look like none.
func rate(perSecond float64) string {
	decimals := 2
	if perSecond == 0 || perSecond >= 100 {
		decimals = 0
	} else if perSecond >= 1 {
		decimals = 1
	}
	return strconv.FormatFloat(perSecond, 'f', decimals, 64)
}

func size(bytes int64) string {
	for i, unit := range [...]string{"GiB", "MiB", "KiB"} {
		if one := int64(1) << (30 - 10*i); bytes >= one {
			return fmt.Sprintf("%.1f %s", float64(bytes)/float64(one), unit)
		}
	}
	return fmt.Sprintf("%d B", bytes)
}
