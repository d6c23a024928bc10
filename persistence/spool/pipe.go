package spool

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/destination"
)

// pipe is a queue of bytes between one writer and one reader.
//
// The oldest bytes are in memory, and the others in a file. Bytes go to memory only while the file is empty,
// which keeps them in order. If neither has room, the writer waits for the reader, so a full disk limits the
// speed of a result and not its size. With Options.Full, the writer fails instead.
type pipe struct {
	ctx context.Context // ends the waits of the writer
	o   Options

	readable, writable chan struct{} // each has room for one signal

	mu            sync.Mutex // guards the following, and is held during I/O on the file
	memory        bytes.Buffer
	file          *os.File
	read, written int64 // offsets in the file
	err           error // io.EOF or the writer's error, once the writer has finished
}

func (p *pipe) Write(b []byte) (n int, err error) {
	for n < len(b) {
		piece := b[n:min(len(b), n+p.o.bufferBytes())]
		added, err := p.put(piece)
		if added {
			n += len(piece)
			pause.Wake(p.readable)
			continue
		}
		if p.o.Full != nil {
			return n, cmp.Or(err, p.o.Full)
		}
		select {
		case <-p.writable:
		case <-p.ctx.Done():
			return n, context.Cause(p.ctx)
		}
	}
	return n, nil
}

// put adds bytes to the queue, and reports whether there was room. The error says why the disk had no room.
func (p *pipe) put(b []byte) (added bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.written == 0 && p.memory.Len()+len(b) <= p.o.Memory {
		p.memory.Write(b)
		return true, nil
	}
	if !p.o.Quota.TryGrow(int64(len(b))) {
		return false, nil
	}
	if err := p.writeFile(b); err != nil {
		p.o.Quota.Shrink(int64(len(b)))
		return false, err
	}
	p.written += int64(len(b))
	return true, nil
}

func (p *pipe) writeFile(b []byte) (err error) {
	if p.file == nil {
		p.file, err = destination.CreateTemp(p.o.Dir)
		if err != nil {
			return fmt.Errorf("cannot create a temporary file for the result: %w", err)
		}
	}
	err = p.o.Disk.CheckRoom(p.o.Dir, int64(len(b)))
	if err == nil {
		_, err = p.file.WriteAt(b, p.written)
	}
	if err != nil {
		return fmt.Errorf("cannot write the result to a temporary file: %w", err)
	}
	return nil
}

// finish ends the writer's side. Any error but io.EOF reaches the reader before the remaining bytes.
func (p *pipe) finish(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.err = err
	pause.Wake(p.readable)
}

func (p *pipe) Read(b []byte) (int, error) {
	for {
		if n, err := p.take(b); n > 0 || err != nil {
			pause.Wake(p.writable)
			return n, err
		}
		<-p.readable
	}
}

func (p *pipe) take(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.err != nil && p.err != io.EOF: //nolint:errorlint // a query's error may wrap io.EOF
		return 0, p.err
	case p.memory.Len() > 0:
		return p.memory.Read(b)
	case p.written == 0:
		return 0, p.err
	}
	n, err := p.file.ReadAt(b[:min(int64(len(b)), p.written-p.read)], p.read)
	if err != nil {
		return 0, fmt.Errorf("cannot read the result from its temporary file: %v", err) //nolint:errorlint // io.EOF must not end the result
	}
	p.read += int64(n)
	if p.read == p.written {
		p.removeFile()
	}
	return n, nil
}

// removeFile deletes the file. If that fails, the node deletes the file at its next start.
func (p *pipe) removeFile() {
	if p.file != nil {
		_ = p.file.Close()
		_ = os.Remove(p.file.Name())
	}
	p.o.Quota.Shrink(p.written)
	p.file, p.read, p.written = nil, 0, 0
}
