using WebEtcd.Storage.DataDirectory;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Storage.Tests;

public sealed class RemovedDataTests : IDisposable
{
    private readonly string _root = Disk.RealPath.Of(Directory.CreateTempSubdirectory("webetcd-removed-").FullName);

    public RemovedDataTests() => Directory.CreateDirectory(PathOf("data/member/wal"));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("data", true)]
    [InlineData("data/member-backups", true)]
    [InlineData("data/member", false)]
    [InlineData("data/member/wal", false)]
    [InlineData("data/member/store-1", false)]
    public void Data_with_a_mounted_volume_is_not_set_aside(string mountPoint, bool canSetAside) =>
        Assert.Equal(canSetAside, RemovedData.CanSetAside(PathOf("data"), [Path.GetPathRoot(_root)!, PathOf(mountPoint)]));

    [Fact]
    public void A_link_counts_only_inside_the_data_directory()
    {
        SymbolicLinks.SkipUnlessAllowed();
        Directory.CreateSymbolicLink(PathOf("alias"), PathOf("data"));
        Assert.True(RemovedData.CanSetAside(PathOf("alias"), []));
        Assert.False(RemovedData.CanSetAside(PathOf("alias"), [PathOf("data/member/wal")]));

        Directory.CreateSymbolicLink(PathOf("data/member/store-1"), Directory.CreateDirectory(PathOf("other")).FullName);
        Assert.False(RemovedData.CanSetAside(PathOf("data"), []));
    }

    [Fact]
    public void Data_that_is_set_aside_keeps_all_its_files_and_replaces_no_earlier_data()
    {
        string[] files = ["META", "wal/log", "store-1/records"];
        List<string> folders = [];
        for (int round = 0; round < 3; round++)
        {
            foreach (string path in files.Select(file => PathOf($"data/member/{file}")))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                File.WriteAllText(path, $"{round}");
            }

            var disk = new Disk.PhysicalDisk();
            folders.Add(round < 2 ? RemovedData.SetAside(disk, PathOf("data"), 7) : RemovedData.SetUnusedAside(disk, PathOf("data"), 7));
            Assert.Empty(Directory.GetFileSystemEntries(PathOf("data/member")));
        }

        Assert.All(files, file => Assert.Equal(["0", "1", "2"], folders.Select(folder => File.ReadAllText(Path.Combine(folder, file)))));
    }

    private string PathOf(string path) => Path.GetFullPath(path, _root);
}
