using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Members of one cluster that use one place.</summary>
public sealed class BackupNameTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2030, 1, 31, 3, 0, 0, TimeSpan.Zero);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("webetcd-members-");
    private readonly ListedFiles _place = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("东京", "大阪")]
    [InlineData("a b", "a_b")]
    [InlineData("a b", "a/b")]
    [InlineData("é", "É")]
    [InlineData("node", "Node")]
    [InlineData("NODE", "Node")]
    public void Members_with_similar_names_list_and_prune_only_their_own_backups(string first, string second)
    {
        string[][] members = [PrefixesOf(first, second), PrefixesOf(second, first)];
        Assert.NotEqual(NameOf(members[0], Now), NameOf(members[1], Now), StringComparer.OrdinalIgnoreCase);
        string[] newest = [Store(NameOf(members[0], Now)), Store(NameOf(members[1], Now.AddHours(-1)))];
        string[] oldest = [.. members.Select(member => Store(NameOf(member, Now.AddDays(-1))))];
        foreach ((int number, string[] member) in members.Index())
        {
            Assert.Equal([newest[number], oldest[number]], PruningRules.BackupsNamed(_place.Judge(), member).Select(backup => backup.File.Name));
            Assert.Equal([oldest[number]], PruningRules.FindOldBackups(_place.Judge(), member, 1, Now));
        }
    }

    [Theory]
    [InlineData("Etcd-0.eu_west", "n2", "Etcd-0.eu_west-20300131T030000Z.db")]
    [InlineData("node", "Node", "node-20300131T030000Z.db")]
    [InlineData("a b", "n2", "a_b-20300131T030000Z.db")]
    [InlineData("a b", "a_b", "a_b~c8687a08-20300131T030000Z.db")]
    public void Only_a_name_that_could_be_confused_gets_a_hash(string member, string other, string expected) =>
        Assert.Equal(expected, NameOf(PrefixesOf(member, other), Now));

    [Fact]
    public void A_member_keeps_its_backups_when_a_name_in_another_case_comes_or_goes()
    {
        Store(NameOf(PrefixesOf("Node", "n2"), Now.AddDays(-1)));
        Store(NameOf(PrefixesOf("Node", "node"), Now));

        Assert.Equal(2, PruningRules.BackupsNamed(_place.Judge(), PrefixesOf("Node", "n2")).Count);
        Assert.Equal(2, PruningRules.BackupsNamed(_place.Judge(), PrefixesOf("Node", "node")).Count);
    }

    [Fact]
    public async Task A_backup_under_a_shared_prefix_is_kept_and_found_for_a_restore()
    {
        string[] member = PrefixesOf("东京", "大阪");
        string shared = Store("__-20300130T030000Z.db");
        Assert.Equal(shared, (await BackupPlaces.FindAsync(_folder.FullName, null!, Now, Cancellation)).Name);

        string own = Store(NameOf(member, Now));
        Assert.Empty(PruningRules.FindOldBackups(_place.Judge(), member, 1, Now));
        Assert.Equal(own, (await BackupPlaces.FindAsync(_folder.FullName, null!, Now, Cancellation)).Name);
    }

    private static string[] PrefixesOf(string member, string other) => BackupName.PrefixesOf(member, [member, other]);

    private static string NameOf(string[] prefixes, DateTimeOffset time) => BackupName.Of(prefixes[0], time, isEncrypted: false);

    private string Store(string name)
    {
        File.WriteAllText(Path.Combine(_folder.FullName, name), "backup");
        return _place.AddBackup(name, NoteOf(1, OwnDirectory));
    }
}
