using WebEtcd.Node.Backups;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Members that use one directory.</summary>
public sealed class MemberBackupsTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 3, 0, 0, TimeSpan.Zero);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-members-");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("东京", "大阪")]
    [InlineData("a b", "a_b")]
    [InlineData("a b", "a/b")]
    [InlineData("é", "É")]
    [InlineData("node", "Node")]
    [InlineData("NODE", "Node")]
    public async Task Members_with_similar_names_list_and_prune_only_their_own_backups(string first, string second)
    {
        MemberBackups[] members = [BackupsOf(first, second), BackupsOf(second, first)];
        Assert.NotEqual(members[0].NameAt(Now), members[1].NameAt(Now), StringComparer.OrdinalIgnoreCase);
        string[] newest = [Store(members[0].NameAt(Now)), Store(members[1].NameAt(Now.AddHours(-1)))];
        foreach (MemberBackups member in members)
        {
            Store(member.NameAt(Now.AddDays(-1)));
            await member.PruneAsync(1, Now, Cancellation);
        }

        Assert.Equal(newest[0], Assert.Single(await members[0].ListAsync(Cancellation)).File.Name);
        Assert.Equal(newest[1], Assert.Single(await members[1].ListAsync(Cancellation)).File.Name);
        Assert.Equal(2, _folder.GetFiles().Length);
    }

    [Theory]
    [InlineData("Etcd-0.eu_west", "n2", "Etcd-0.eu_west-20300131T030000Z.db")]
    [InlineData("node", "Node", "node-20300131T030000Z.db")]
    [InlineData("a b", "n2", "a_b-20300131T030000Z.db")]
    [InlineData("a b", "a_b", "a_b~c8687a08-20300131T030000Z.db")]
    public void Only_a_name_that_could_be_confused_gets_a_hash(string member, string other, string expected) =>
        Assert.Equal(expected, BackupsOf(member, other).NameAt(Now));

    [Fact]
    public async Task A_member_keeps_its_backups_when_a_name_in_another_case_comes_or_goes()
    {
        Store(BackupsOf("Node", "n2").NameAt(Now.AddDays(-1)));
        Store(BackupsOf("Node", "node").NameAt(Now));

        Assert.Equal(2, (await BackupsOf("Node", "n2").ListAsync(Cancellation)).Count);
        Assert.Equal(2, (await BackupsOf("Node", "node").ListAsync(Cancellation)).Count);
    }

    [Fact]
    public async Task A_backup_under_a_shared_prefix_is_kept_and_found_for_a_restore()
    {
        MemberBackups member = BackupsOf("东京", "大阪");
        string shared = Store("__-20300130T030000Z.db");
        Assert.Equal(shared, (await BackupPlaces.FindAsync(_folder.FullName, null!, Now, Cancellation)).Name);

        string own = Store(member.NameAt(Now));
        await member.PruneAsync(1, Now, Cancellation);

        Assert.True(File.Exists(Path.Combine(_folder.FullName, shared)));
        Assert.Equal(own, (await BackupPlaces.FindAsync(_folder.FullName, null!, Now, Cancellation)).Name);
    }

    private MemberBackups BackupsOf(string member, string other) =>
        new(new DirectoryPlace(_folder.FullName), member, null, new ScratchFiles(new PhysicalDisk(), _folder.FullName))
        {
            MemberNames = () => [member, other],
        };

    private string Store(string name)
    {
        File.WriteAllText(Path.Combine(_folder.FullName, name), "backup");
        return name;
    }
}
