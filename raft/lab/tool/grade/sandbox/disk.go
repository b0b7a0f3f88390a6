package sandbox

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/experimental/sys"
	wasi "github.com/tetratelabs/wazero/sys"
)

// disk.go: the file system of a submission. It is in memory, and each run gets a new one.

const (
	// workDir is the working directory of a submission.
	workDir = "/home/student/src/raft"
	// executable is the path that os.Executable returns in the sandbox: see the toolchain's patches/sandbox.
	executable = "/tmp/raft.test"
	// DataSuffix is appended to a program's path to name the folder with its data files.
	DataSuffix = ".data"
	// maxDiskBytes limits the total size of files. Further writes succeed but are discarded, so that heavy logging does
	// not fail a test.
	maxDiskBytes = 64 << 20
	// maxDiskNodes limits the files and folders that a run creates, and maxOpenFiles its open files. Opening a file
	// fails at either limit.
	maxDiskNodes = 100_000
	maxOpenFiles = 1 << 20
	// maxPath bounds the length of a path, and maxName that of each name in it.
	maxPath, maxName = 4096, 255
)

// readData returns the files below a folder, by slash-separated path. A missing folder has no files.
func readData(dir string) (map[string][]byte, error) {
	data := map[string][]byte{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			data[name], err = os.ReadFile(filepath.Join(dir, filepath.FromSlash(name)))
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return data, err
}

// A disk implements sys.FS. Creating a file also creates its parent folders, because the code may rely on folders that
// exist on the student's computer.
type disk struct {
	sys.UnimplementedFS
	root        *node
	nodes, open int
	bytes       int64
}

// A node is a folder, a device or a regular file.
type node struct {
	inode    wasi.Inode
	children map[string]*node // set only for a folder
	device   io.Writer
	content  []byte // shorter than size once maxDiskBytes is reached
	size     int64
}

// newDisk returns a disk with data files in the working directory, and devices in /dev.
func newDisk(data map[string][]byte, devices map[string]io.Writer) *disk {
	d := &disk{root: &node{inode: 1, children: map[string]*node{}}}
	d.find(executable, true)
	d.Mkdir(workDir, 0)
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		n, _ := d.find("dev/"+name, true)
		n.device = devices[name]
	}
	for _, name := range slices.Sorted(maps.Keys(data)) {
		if f, errno := d.OpenFile(workDir+"/"+name, sys.O_CREAT|sys.O_WRONLY, 0); errno == 0 {
			f.Write(data[name])
			f.Close()
		}
	}
	return d
}

// locate returns the parent folder of a path, and the last path element, which is empty for the root.
func (d *disk) locate(path string, create bool) (folder *node, name string, errno sys.Errno) {
	if len(path) > maxPath {
		return nil, "", sys.ENAMETOOLONG
	}
	folder = d.root
	for next := range strings.SplitSeq(path, "/") {
		switch {
		case next == "" || next == ".":
			continue
		case len(next) > maxName:
			return nil, "", sys.ENAMETOOLONG
		case name == "":
			name = next
			continue
		}
		below := folder.children[name]
		if below == nil && !create {
			return nil, "", sys.ENOENT
		}
		if below == nil {
			if below, errno = d.add(folder, name); errno != 0 {
				return nil, "", errno
			}
			below.children = map[string]*node{}
		}
		if below.children == nil {
			return nil, "", sys.ENOTDIR
		}
		folder, name = below, next
	}
	return folder, name, 0
}

// add creates an empty file in a folder.
func (d *disk) add(folder *node, name string) (*node, sys.Errno) {
	if d.nodes++; d.nodes > maxDiskNodes {
		return nil, sys.EIO
	}
	n := &node{inode: wasi.Inode(d.nodes + 1)}
	folder.children[strings.Clone(name)] = n
	return n, 0
}

// find returns the node at a path. If the path does not exist and create is set, find creates an empty file there.
func (d *disk) find(path string, create bool) (*node, sys.Errno) {
	folder, name, errno := d.locate(path, create)
	switch {
	case errno != 0:
		return nil, errno
	case name == "":
		return folder, 0
	case folder.children[name] != nil:
		return folder.children[name], 0
	case create:
		return d.add(folder, name)
	}
	return nil, sys.ENOENT
}

func (d *disk) OpenFile(path string, flag sys.Oflag, _ fs.FileMode) (sys.File, sys.Errno) {
	create := flag&sys.O_CREAT != 0
	if old, _ := d.find(path, false); old != nil && create && flag&sys.O_EXCL != 0 {
		return nil, sys.EEXIST
	}
	n, errno := d.find(path, create)
	switch {
	case errno != 0:
		return nil, errno
	case n.children != nil && flag&(sys.O_CREAT|sys.O_TRUNC) != 0:
		return nil, sys.EISDIR
	case d.open == maxOpenFiles:
		return nil, sys.EIO
	}
	d.open++
	f := &openFile{disk: d, node: n, appends: flag&sys.O_APPEND != 0}
	if flag&sys.O_TRUNC != 0 {
		f.Truncate(0)
	}
	return f, 0
}

func (d *disk) Stat(path string) (wasi.Stat_t, sys.Errno) {
	n, errno := d.find(path, false)
	if errno != 0 {
		return wasi.Stat_t{}, errno
	}
	return n.stat(), 0
}

func (d *disk) Lstat(path string) (wasi.Stat_t, sys.Errno) { return d.Stat(path) }

func (d *disk) Utimens(path string, _, _ int64) sys.Errno {
	_, errno := d.find(path, false)
	return errno
}

func (d *disk) Mkdir(path string, _ fs.FileMode) sys.Errno {
	if old, _ := d.find(path, false); old != nil {
		return sys.EEXIST
	}
	n, errno := d.find(path, true)
	if errno == 0 {
		n.children = map[string]*node{}
	}
	return errno
}

func (d *disk) Unlink(path string) sys.Errno { return d.remove(path, false) }
func (d *disk) Rmdir(path string) sys.Errno  { return d.remove(path, true) }

func (d *disk) remove(path string, isFolder bool) sys.Errno {
	folder, name, errno := d.locate(path, false)
	if errno != 0 {
		return errno
	}
	switch n := folder.children[name]; {
	case n == nil:
		return sys.ENOENT
	case isFolder && n.children == nil:
		return sys.ENOTDIR
	case !isFolder && n.children != nil:
		return sys.EISDIR
	case len(n.children) > 0:
		return sys.ENOTEMPTY
	}
	delete(folder.children, name)
	return 0
}

func (d *disk) Rename(from, to string) sys.Errno {
	source, oldName, errno := d.locate(from, false)
	if errno != 0 {
		return errno
	}
	n := source.children[oldName]
	if n == nil {
		return sys.ENOENT
	}
	target, newName, errno := d.locate(to, true)
	if errno != 0 {
		return errno
	}
	if newName == "" || strings.HasPrefix(to, from+"/") {
		return sys.EINVAL
	}
	delete(source.children, oldName)
	target.children[strings.Clone(newName)] = n
	return 0
}

// Symlink makes a hard link, which is enough for a name such as latest.log.
func (d *disk) Symlink(target, link string) sys.Errno {
	folder, name, errno := d.locate(link, true)
	if errno != 0 {
		return errno
	}
	if name == "" || folder.children[name] != nil {
		return sys.EEXIST
	}
	_, errno = d.add(folder, name)
	if old := folder.children[target]; errno == 0 && old != nil && old.children == nil {
		folder.children[name] = old
	}
	return errno
}

func (n *node) stat() wasi.Stat_t {
	s := wasi.Stat_t{Ino: n.inode, Mode: 0o600, Nlink: 1, Size: n.size, Mtim: epoch * 1e9}
	if n.children != nil {
		s.Mode = fs.ModeDir | 0o700
	} else if n.device != nil {
		s.Mode |= fs.ModeDevice | fs.ModeCharDevice
	}
	return s
}

// An openFile implements sys.File.
type openFile struct {
	sys.UnimplementedFile
	*node
	disk    *disk
	offset  int64 // in bytes, or in entries of a folder
	appends bool
}

func (f *openFile) Ino() (wasi.Inode, sys.Errno)   { return f.inode, 0 }
func (f *openFile) IsDir() (bool, sys.Errno)       { return f.children != nil, 0 }
func (f *openFile) IsAppend() bool                 { return f.appends }
func (f *openFile) SetAppend(on bool) sys.Errno    { f.appends = on; return 0 }
func (f *openFile) Stat() (wasi.Stat_t, sys.Errno) { return f.stat(), 0 }
func (f *openFile) Utimens(_, _ int64) sys.Errno   { return 0 }
func (f *openFile) Close() sys.Errno               { f.disk.open--; return 0 }

func (f *openFile) Read(b []byte) (int, sys.Errno) {
	n, errno := f.Pread(b, f.offset)
	f.offset += int64(n)
	return n, errno
}

func (f *openFile) Pread(b []byte, offset int64) (int, sys.Errno) {
	switch {
	case f.children != nil:
		return 0, sys.EISDIR
	case offset < 0:
		return 0, sys.EINVAL
	}
	return copy(b, f.content[min(offset, int64(len(f.content))):]), 0
}

func (f *openFile) Write(b []byte) (int, sys.Errno) {
	if f.appends {
		f.offset = f.size
	}
	n, errno := f.Pwrite(b, f.offset)
	f.offset += int64(n)
	return n, errno
}

func (f *openFile) Pwrite(b []byte, offset int64) (int, sys.Errno) {
	end := offset + int64(len(b))
	switch {
	case f.device != nil:
		f.device.Write(b)
		return len(b), 0
	case f.children != nil:
		return 0, sys.EISDIR
	case offset < 0 || end < offset:
		return 0, sys.EINVAL
	}
	f.grow(end)
	copy(f.content[min(offset, int64(len(f.content))):], b)
	return len(b), 0
}

// grow makes a file at least size bytes long.
func (f *openFile) grow(size int64) {
	f.size = max(f.size, size)
	if more := size - int64(len(f.content)); more > 0 && more <= maxDiskBytes-f.disk.bytes {
		f.disk.bytes += more
		f.content = append(f.content, make([]byte, more)...)
	}
}

func (f *openFile) Truncate(size int64) sys.Errno {
	if size < 0 {
		return sys.EINVAL
	}
	if fewer := int64(len(f.content)) - size; fewer > 0 {
		f.disk.bytes -= fewer
		f.content = slices.Clone(f.content[:size])
	}
	f.grow(size)
	f.size = size
	return 0
}

// fileOffset is an alias that stops go vet from complaining that Seek's signature differs from io.Seeker's.
type fileOffset = int64

func (f *openFile) Seek(offset fileOffset, whence int) (int64, sys.Errno) {
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += f.size
	}
	if offset < 0 {
		return 0, sys.EINVAL
	}
	f.offset = offset
	return offset, 0
}

func (f *openFile) Readdir(most int) ([]sys.Dirent, sys.Errno) {
	if f.children == nil {
		return nil, sys.ENOTDIR
	}
	names := slices.Sorted(maps.Keys(f.children))
	names = names[min(f.offset, int64(len(names))):]
	if most > 0 {
		names = names[:min(most, len(names))]
	}
	f.offset += int64(len(names))
	var entries []sys.Dirent
	for _, name := range names {
		s := f.children[name].stat()
		entries = append(entries, sys.Dirent{Ino: s.Ino, Name: name, Type: s.Mode.Type()})
	}
	return entries, 0
}
