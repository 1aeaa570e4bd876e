package blobcache

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
)

const (
	// PieceSize is the size of each piece of a blob, except the last. A node forwards only whole pieces, so each level of
	// the relay tree adds the transfer time of one piece.
	PieceSize = 256 << 10
	// FrameSize is the size of a whole piece with its checksum.
	FrameSize = PieceSize + crc32.Size
)

// ErrCorrupt means that a piece does not match its checksum.
var ErrCorrupt = errors.New("a piece does not match its checksum")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal appends the checksum to a piece, and returns the resulting frame. The checksum also covers the piece's index.
func Seal(index int64, piece []byte) []byte {
	return binary.BigEndian.AppendUint32(piece, crc32.Update(uint32(index), castagnoli, piece))
}

// unseal returns the piece in a frame.
func unseal(index int64, frame []byte) ([]byte, error) {
	piece, sum := frame[:len(frame)-crc32.Size], frame[len(frame)-crc32.Size:]
	if binary.BigEndian.Uint32(sum) != crc32.Update(uint32(index), castagnoli, piece) {
		return nil, ErrCorrupt
	}
	return piece, nil
}

// Size is the size of a blob's content in bytes.
type Size int64

// Pieces returns the number of pieces.
func (s Size) Pieces() int64 { return (int64(s) + PieceSize - 1) / PieceSize }

// PieceSize returns the size of one piece.
func (s Size) PieceSize(index int64) int { return int(min(PieceSize, int64(s)-index*PieceSize)) }

// FrameSize returns the size of one piece with its checksum.
func (s Size) FrameSize(index int64) int { return s.PieceSize(index) + crc32.Size }

// Stored returns the size of all frames.
func (s Size) Stored() int64 { return int64(s) + s.Pieces()*crc32.Size }

// contentSize is the inverse of Size.Stored.
func contentSize(stored int64) Size { return Size(stored - (stored+FrameSize-1)/FrameSize*crc32.Size) }
