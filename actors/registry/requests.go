package registry

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/wire"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// Requests are the types of the requests that this package sends.
func Requests() []RequestType {
	return []RequestType{
		RequestOf[getDocument]("registry.document"),
		RequestOf[getModules]("registry.modules"),
		RequestOf[getEntries]("registry.entries"),
		RequestOf[getDocuments]("registry.documents"),
		RequestOf[getStatistics]("registry.statistics"),
		RequestOf[getPosition]("registry.position"),
		RequestOf[getCommands]("registry.commands"),
		RequestOf[getCommandCount]("registry.command-count"),
		RequestOf[findFeedback]("registry.feedback"),
		RequestOf[findFile]("registry.file"),
		RequestOf[getJobRows]("registry.job-rows"),
		RequestOf[getEnrollment]("registry.enrollment"),
		RequestOf[getEnrollments]("registry.enrollments"),
		RequestOf[getRegistration]("registry.registration"),
		RequestOf[getRegistrations]("registry.registrations"),
		RequestOf[getSenders]("registry.senders"),
		RequestOf[getLatestBatches]("registry.latest-batches"),
		RequestOf[getMirrored]("registry.mirrored"),
		RequestOf[getMirrorState]("registry.mirror-state"),
		RequestOf[getVerdicts]("registry.verdicts"),
		RequestOf[getLatest]("registry.latest-values"),
		RequestOf[listLatest]("registry.latest-list"),
		RequestOf[getWanted]("registry.wanted"),
		RequestOf[getTooOld]("registry.too-old"),
		RequestOf[getCertificates]("registry.certificates"),
		RequestOf[getCertificateCounts]("registry.certificate-counts"),
		RequestOf[getRevocations]("registry.revocations"),
		RequestOf[getBlocked]("registry.blocked"),
		RequestOf[getChangedTwins]("registry.changed-twins"),
		RequestOf[getRemains]("registry.remains"),
		RequestOf[hasOldRemains]("registry.old-remains"),
	}
}

// Messages are the other types that this package sends.
func Messages() []wire.Type {
	return []wire.Type{wire.Of[*response]("registry.response"), wire.Of[*replies]("registry.replies"),
		wire.Of[*awaitNotice]("registry.await-notice"), wire.Of[*noticeAwaited]("registry.notice-awaited")}
}

// getDocument reads a device or module with its twin.
type getDocument struct{ Ref device.Ref }

func (q getDocument) Serve(c *devices.Core) (device.Document, error) {
	d, err := c.Get(q.Ref)
	if err != nil {
		return device.Document{}, err
	}
	if d == nil {
		return device.Document{}, q.Ref.NotFound()
	}
	return d.Document, nil
}

type getModules struct{ DeviceID string }

func (q getModules) Serve(c *devices.Core) ([]device.Entry, error) {
	list, known, err := c.Modules(q.DeviceID)
	if err == nil && !known {
		err = device.Ref{Device: q.DeviceID}.NotFound()
	}
	entries := make([]device.Entry, len(list))
	for i := range list {
		entries[i] = list[i].Entry
	}
	return entries, err
}

// getEntries lists devices.
type getEntries struct {
	After string
	Limit int
}

func (q getEntries) Serve(c *devices.Core) ([]device.Entry, error) {
	return c.ListEntries(q.After, q.Limit)
}

// getDocuments lists devices and modules with their twins.
type getDocuments struct {
	After device.Ref
	Limit int
}

func (q getDocuments) Serve(c *devices.Core) ([]device.Document, error) {
	list, err := c.ListEntities(q.After, q.Limit)
	docs := make([]device.Document, len(list))
	for i := range list {
		docs[i] = list[i].Document
	}
	return docs, err
}

type getStatistics struct{}

func (getStatistics) Serve(c *devices.Core) (device.Statistics, error) { return c.Statistics(), nil }

// getPosition reads the offset after the last record that was applied.
type getPosition struct{}

func (getPosition) Serve(c *devices.Core) (int64, error) { return c.Position(), nil }

// getCommands lists the queue of a device or module.
type getCommands struct{ Ref device.Ref }

func (q getCommands) Serve(c *devices.Core) ([]device.Command, error) {
	d, err := c.Get(q.Ref)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, q.Ref.NotFound()
	}
	return d.Queue.Commands(), nil
}

type getCommandCount struct{ Ref device.Ref }

func (q getCommandCount) Serve(c *devices.Core) (int, error) {
	d, err := c.Get(q.Ref)
	if err != nil || d == nil {
		return 0, err
	}
	return d.Queue.Len(), nil
}

// findFeedback finds the device whose feedback is next, or has a lock; "" for none.
type findFeedback struct {
	Now  windows.Tick
	Lock string
}

func (q findFeedback) Serve(c *devices.Core) (string, error) {
	id, _ := c.FeedbackOf(q.Now, q.Lock)
	return id, nil
}

// findFile is findFeedback for notices of files.
type findFile struct {
	Now  windows.Tick
	Lock string
}

func (q findFile) Serve(c *devices.Core) (string, error) {
	id, _ := c.FileOf(q.Now, q.Lock)
	return id, nil
}

// getJobRows lists the devices of a job.
type getJobRows struct {
	Job, After string
	Limit      int
}

type jobRows struct {
	Rows []devices.JobDevice
	Next string // where to go on, "" at the end
}

func (q getJobRows) Serve(c *devices.Core) (page jobRows, err error) {
	page.Next, err = c.JobRows(q.Job, q.After, q.Limit, func(r *devices.JobDevice) bool {
		page.Rows = append(page.Rows, *r)
		return true
	})
	return page, err
}
