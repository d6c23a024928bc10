package structured

import (
	"hash"
	"hash/crc64"
)

const (
	version   = 1
	flagCRC64 = 1

	headerSize        = 13
	segmentHeaderSize = 10
	checksumSize      = 8
)

// NewCRC64 returns the checksum that Azure Storage uses (CRC-64/NVME). Azure sends its value with
// the lowest byte first, which is the reverse of what the Sum method returns.
func NewCRC64() hash.Hash64 { return crc64.New(crc64.MakeTable(0x9A6C9329AC4BC9B5)) }

// overhead returns the number of bytes that a message has in addition to its content.
func overhead(segments int64) int64 {
	return headerSize + segments*(segmentHeaderSize+checksumSize) + checksumSize
}
