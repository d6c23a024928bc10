package queries

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// jobRowsPage bounds the rows of jobs that are read from a core in one request.
const jobRowsPage = 500

// jobCursor is a position in the rows of jobs: after a device of a job in a partition.
type jobCursor struct {
	partition   int32
	job, entity string
}

// queryJobs answers up to limit rows of devices.jobs, by partition, job and
// device.
func (qs *Queries) queryJobs(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error) {
	page := query.Page{}
	at := jobCursor{partition: from.Partition}
	at.job, at.entity, _ = strings.Cut(from.After, "/")
	end := from // behind the last row of the page
	only, bytes, scanned := q.JobID(), 0, 0
	for at.partition < qs.registry.Partitions() {
		if at.job == "" {
			next, err := qs.nextJob(ctx, at.partition, "", only)
			if err != nil {
				return query.Page{}, err
			}
			if next == "" {
				at = jobCursor{partition: at.partition + 1}
				continue
			}
			at.job = next
		}
		rows, next, err := qs.registry.JobRows(ctx, at.partition, at.job, at.entity, jobRowsPage)
		if err != nil {
			return query.Page{}, err
		}
		if len(rows) > 0 && rows[0].Job.Type == device.JobMessage && !q.MessageJobs {
			rows, next = nil, ""
		}
		for i := range rows {
			scanned++
			if q.JobGroup != "" && !rows[i].VisibleTo(q.JobGroup) {
				continue
			}
			did, mid := rows[i].Ref()
			text, err := rows[i].Job.AppendRow(nil, did, mid, &rows[i].Row)
			if err != nil {
				return query.Page{}, fmt.Errorf("cannot read a device's status in job %s: %w", at.job, err)
			}
			if !q.Match(query.JobRow{Text: string(text)}) {
				continue
			}
			if len(page.Rows) == limit || bytes > maxPageBytes {
				page.Next = &end
				break
			}
			bytes += len(text)
			page.Rows = append(page.Rows, text)
			end.Partition, end.After = at.partition, at.job+"/"+rows[i].Entity
		}
		if page.Next == nil && next != "" && scanned >= maxPageScan {
			end.Partition, end.After = at.partition, at.job+"/"+next
			page.Next = &end
		}
		if page.Next != nil {
			break
		}
		if at.entity = next; next != "" {
			continue
		}
		job, err := qs.nextJob(ctx, at.partition, at.job, only)
		if err != nil {
			return query.Page{}, err
		}
		if at.job = job; job == "" {
			at = jobCursor{partition: at.partition + 1}
		}
	}
	if page.Next != nil {
		page.Next.Rows += len(page.Rows)
		if q.Top > 0 && page.Next.Rows >= q.Top {
			page.Next = nil
		}
	}
	return page, nil
}

// nextJob returns the next job that has rows in a partition, "" for none.
func (qs *Queries) nextJob(ctx context.Context, p int32, after, only string) (string, error) {
	if only != "" {
		if after != "" {
			return "", nil
		}
		return only, nil
	}
	ids, err := registry.Read(ctx, qs.registry, p, getJobIDs{after, 1})
	if err != nil || len(ids) == 0 {
		return "", err
	}
	return ids[0], nil
}
