package sparkdist

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
)

// Options configures [Ensure]. The zero value selects [Spark430] without an application, in the user's cache.
type Options struct {
	// Line is the release of Spark; the zero value means Spark430.
	Line Line
	// App is the optional application to include in the image under [AppPath]. The application is the image's top
	// layer, so changing the application rebuilds no other layer.
	App fs.FS
	// Jars holds additional jars for Spark, such as the S3 connector, or is nil. An image with additional jars has a
	// different name.
	Jars fs.FS
	// CacheDir stores the results. Defaults to $XDG_CACHE_HOME/muster/spark.
	CacheDir string
}

// Dist is a Spark distribution that is ready for use. All paths are absolute. The files are shared with other users of
// the cache and must not be changed.
type Dist struct {
	// Version is Spark's release.
	Version string
	// Home is the SPARK_HOME directory. Home/bin/spark-submit is the unmodified script.
	Home string
	// JavaHome is the JAVA_HOME for the scripts in Home.
	JavaHome string
	// ClientArchive is the class archive of spark-submit, for the Java option -XX:SharedArchiveFile.
	ClientArchive string
	// ImageTar is the image for drivers and executors, in "docker save" format.
	ImageTar string
	// ImageName is the name of the image in ImageTar.
	ImageName string
	// DataDir holds the data sets, under the same names as in the image's [DataPath].
	DataDir string
}

// Ensure returns a distribution and an image of one Spark release. It downloads and builds the parts that are not
// cached. Each part is built only once, even if several processes call Ensure concurrently. With an empty cache, Ensure
// takes minutes and needs about 3 GB of disk, python3 with pip, mmdebstrap, and JDK 17 with jmods. If a tool is
// missing, the error names the tool.
func Ensure(ctx context.Context, o Options, progress Progress) (Dist, error) {
	b, err := newBuilder(o, progress)
	if err != nil {
		return Dist{}, err
	}
	unlock, err := b.lock(ctx, progress)
	if err != nil {
		return Dist{}, err
	}
	defer unlock()
	return b.build(ctx)
}

// builder builds one distribution while it holds the cache's lock.
type builder struct {
	cache
	Options
	jdk, jdkVersion string
	progress        Progress
}

func newBuilder(o Options, progress Progress) (*builder, error) {
	if o.Line.Version == "" {
		o.Line = Spark430
	}
	if o.CacheDir == "" {
		dir, err := defaultCacheDir()
		if err != nil {
			return nil, err
		}
		o.CacheDir = dir
	}
	dir, err := filepath.Abs(o.CacheDir)
	if err != nil {
		return nil, err
	}
	jdk, jdkVersion, err := findJDK()
	return &builder{cache{dir}, o, jdk, jdkVersion, progress}, err
}

func (b *builder) build(ctx context.Context) (Dist, error) {
	version := b.Line.Version
	d := Dist{
		Version:   version,
		Home:      b.path(version),
		JavaHome:  b.jdk,
		ImageName: b.Line.ImageName(),
		DataDir:   b.path("data-" + flightsSdist.Project + "-" + flightsSdist.Version),
	}
	if b.Jars != nil {
		d.ImageName = "muster.local/spark-and-jars:" + version
	}
	if err := b.sweep(".", "layers"); err != nil {
		return Dist{}, err
	}
	err := b.fetch(ctx, b.Line.Sdist, d.Home, func(sdist, home string, done func(int64)) error {
		return unpackHome(ctx, sdist, home, done)
	})
	if err != nil {
		return Dist{}, err
	}
	err = b.fetch(ctx, flightsSdist, d.DataDir, func(sdist, dir string, _ func(int64)) error {
		return unpackFlights(ctx, sdist, dir)
	})
	if err != nil {
		return Dist{}, err
	}
	if d.ClientArchive, err = b.clientArchive(ctx, d); err != nil {
		return Dist{}, err
	}
	d.ImageTar, err = b.image(ctx, d)
	return d, err
}

// fetch downloads a source package and unpacks it to dest.
func (b *builder) fetch(ctx context.Context, s Sdist, dest string, unpack func(sdist, dest string, done func(int64)) error) error {
	return b.once(dest, func(tmp string) error {
		scratch := tmp + ".sdist"
		defer os.RemoveAll(scratch)
		if err := os.MkdirAll(scratch, 0o755); err != nil {
			return err
		}
		archive, err := s.download(ctx, scratch, b.progress)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("unpack %s %s", s.Project, s.Version)
		return b.progress.step(name, s.Size, func(done func(int64)) error { return unpack(archive, tmp, done) })
	})
}

// part describes the inputs and the build of one image layer.
type part struct {
	name, key, step string
	build           func(dest string) error
}

// userland returns the base layer.
func userland(ctx context.Context) part {
	return part{
		name: "rootfs", step: "build a Debian " + debianSuite + " userland",
		key:   key(append([]string{runtime.GOARCH}, rootfsRecipe...)...),
		build: func(dest string) error { return buildRootfs(ctx, dest) },
	}
}

// parts returns the image's layers, starting with the layer that changes least often.
func (b *builder) parts(ctx context.Context, d Dist) ([]part, error) {
	rootfs := userland(ctx)
	jre := part{
		name: "jre", step: "build a Java " + javaMajor + " runtime",
		key:   key(append([]string{runtime.GOARCH, b.jdk, b.jdkVersion}, jreModules...)...),
		build: func(dest string) error { return buildJRE(ctx, b.jdk, dest) },
	}
	spark := part{
		name: "spark-" + d.Version, step: "pack Spark " + d.Version,
		key: key(slices.Concat(
			[]string{rootfs.key, b.Line.Sdist.SHA256, string(entrypoint), string(decommission), imagePython(ctx)},
			pythonRecipe, b.Line.DropJars)...),
		build: func(dest string) error { return buildSpark(ctx, d.Home, b.layerPath(rootfs), b.Line.DropJars, dest) },
	}
	classes := part{
		name: "classes-" + d.Version, step: "archive the classes of Spark " + d.Version,
		key: key(rootfs.key, jre.key, spark.key, string(rehearsal)),
		build: func(dest string) error {
			return buildClasses(ctx, []string{b.layerPath(rootfs), b.layerPath(jre), b.layerPath(spark)}, dest)
		},
	}
	data := part{
		name: "data", step: "pack the data",
		key:   key(flightsSdist.SHA256),
		build: func(dest string) error { return buildTree(os.DirFS(d.DataDir), DataPath, dest) },
	}
	all := []part{rootfs, jre, spark, classes, data}
	for _, more := range []struct {
		name, what string
		tree       fs.FS
		at         string
	}{{"jars", "more jars", b.Jars, sparkHome + "/jars"}, {"app", "the application", b.App, AppPath}} {
		if more.tree == nil {
			continue
		}
		content, err := contentKey(more.tree)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", more.what, err)
		}
		all = append(all, part{
			name: more.name, step: "pack " + more.what, key: content,
			build: func(dest string) error { return buildTree(more.tree, more.at, dest) },
		})
	}
	return all, nil
}

func (b *builder) layerPath(p part) string { return b.path("layers", p.name+"-"+p.key+".tar") }

// image builds any missing layers and assembles the image.
func (b *builder) image(ctx context.Context, d Dist) (string, error) {
	parts, err := b.parts(ctx, d)
	if err != nil {
		return "", err
	}
	return b.assemble(ctx, "image-"+d.Version+"-", d.ImageName, imageConfig, parts)
}

func (b *builder) layer(ctx context.Context, p part) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	err := b.once(b.layerPath(p), func(tmp string) error {
		return b.progress.step(p.step, 0, func(func(int64)) error { return p.build(tmp) })
	})
	return errors.Join(err, b.prune("layers", p.name+"-"))
}

func totalSize(paths []string) (sum int64) {
	for _, p := range paths {
		sum += treeSize(p)
	}
	return sum
}

// contentKey returns a hash of the names and contents in a file tree.
func contentKey(tree fs.FS) (string, error) {
	var all []string
	err := fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := fs.ReadFile(tree, name)
		all = append(all, name, string(content))
		return err
	})
	return key(all...), err
}
