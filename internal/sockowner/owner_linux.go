package sockowner

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// Supported is false on the systems where [Peer] always fails.
const Supported = true

var errNoOwner = errors.New("the client has no established connection on this machine")

// Peer returns the ID of the user who created the socket at the other end of a connection.
//
// It asks the kernel for the one socket whose addresses mirror those of conn; see sock_diag(7). The
// user in the answer is not enough, because the answer can describe something other than the client:
//
//   - A socket that its program has closed can be reported as root's, although the data that it has
//     sent can still be read.
//   - If no connection has the addresses, the kernel reports a socket that listens on the client's port.
//   - After a reset, another user's program can connect from the same port.
func Peer(conn net.Conn) (uid int, err error) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0, ErrUnsupported
	}

	peer, err := find(tcp.RemoteAddr().(*net.TCPAddr), tcp.LocalAddr().(*net.TCPAddr))
	if err != nil {
		return 0, err
	}

	// A socket loses its inode when it is closed, which can happen after the kernel has read the state.
	isOpen := peer.State == stateEstablished && peer.Inode != 0
	// No new connection can have the addresses while conn still has them, so this check comes last.
	if !isOpen || !isConnected(tcp) {
		return 0, errNoOwner
	}
	return int(peer.UID), nil
}

// isConnected reports false for a connection that has been reset.
func isConnected(conn *net.TCPConn) (connected bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}

	err = raw.Control(func(fd uintptr) {
		_, err := unix.Getpeername(int(fd))
		connected = err == nil
	})
	return err == nil && connected
}

const (
	stateEstablished = 1          // TCP_ESTABLISHED
	noCookie         = ^uint32(0) // INET_DIAG_NOCOOKIE
)

// socketID is struct inet_diag_sockid. Its ports and addresses are in network byte order.
type socketID struct {
	Port, PeerPort [2]byte
	IP, PeerIP     [16]byte
	Interface      uint32
	Cookie         [2]uint32
}

// request is a netlink message with a struct inet_diag_req_v2.
type request struct {
	Header           unix.NlMsghdr
	Family, Protocol uint8
	_                [6]byte // extensions, and states, which only a dump uses
	ID               socketID
}

// socket is struct inet_diag_msg.
type socket struct {
	Family, State uint8
	_             [2]byte // timer and retransmissions
	ID            socketID
	_             [3]uint32 // expiry and queues
	UID, Inode    uint32
}

// find returns the socket that has the given local address and peer.
func find(local, peer *net.TCPAddr) (socket, error) {
	r := request{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, ID: socketID{Cookie: [2]uint32{noCookie, noCookie}}}
	r.Header = unix.NlMsghdr{Len: uint32(binary.Size(r)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}

	// The kernel files an IPv6 socket with mapped addresses under IPv4.
	ip, peerIP := local.IP, peer.IP
	if ip.To4() != nil {
		r.Family, ip, peerIP = unix.AF_INET, ip.To4(), peerIP.To4()
	}
	copy(r.ID.IP[:], ip)
	copy(r.ID.PeerIP[:], peerIP)
	binary.BigEndian.PutUint16(r.ID.Port[:], uint16(local.Port))
	binary.BigEndian.PutUint16(r.ID.PeerPort[:], uint16(peer.Port))

	answer, err := ask(r)
	if err != nil {
		return socket{}, fmt.Errorf("%w: sock_diag: %w", ErrUnsupported, err)
	}
	if answer.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
		return socket{}, errNoOwner // the answer is an error, such as ENOENT
	}

	var found socket
	_, err = binary.Decode(answer.Data, binary.NativeEndian, &found)
	return found, err
}

// ask sends a request to the kernel, and returns the answer.
func ask(r request) (none syscall.NetlinkMessage, err error) {
	// The kernel answers before the write returns, so there is nothing to wait for.
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return none, err
	}
	defer unix.Close(fd)

	b, err := binary.Append(nil, binary.NativeEndian, r)
	if err != nil {
		return none, err
	}
	if _, err := unix.Write(fd, b); err != nil {
		return none, err
	}

	b = make([]byte, 4096)
	n, err := unix.Read(fd, b)
	if err != nil {
		return none, err
	}
	answers, err := syscall.ParseNetlinkMessage(b[:n])
	if len(answers) != 1 {
		return none, cmp.Or[error](err, unix.EBADMSG)
	}
	return answers[0], nil
}
