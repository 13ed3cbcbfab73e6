using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Verdicts;

namespace WebEtcd.Node.Tests.Backups.Verdicts;

public sealed class FileVerdictsTests
{
    private static readonly ChainFile s_file = new ListedFiles().AddBase(chain: 1, at: 5, "a.db");
    private static readonly StoredFile s_stored = new("name", 100, DateTimeOffset.UnixEpoch);
    private static readonly FileStamp s_stamp = new(s_stored, s_stored);

    [Theory]
    [InlineData(nameof(Verdict.Intact), true)]
    [InlineData(nameof(Verdict.Damaged), true)]
    [InlineData(nameof(Verdict.OtherKey), true)]
    [InlineData(nameof(Verdict.Gone), false)]
    [InlineData(nameof(Verdict.NotRead), false)]
    public void Only_a_verdict_on_the_content_outlasts_a_listing(string kind, bool lasts)
    {
        var verdicts = new FileVerdicts(_ => false);
        verdicts.Record(s_file, new FileVerdict(Enum.Parse<Verdict>(kind), "address"), s_stamp);

        verdicts.OnListed(_ => s_stamp with { });

        Assert.Equal(lasts, verdicts.Of(s_file) is not null);
    }

    [Fact]
    public void A_new_size_or_date_of_a_file_or_its_backup_ends_a_verdict()
    {
        StoredFile[] changes = [s_stored with { Bytes = 101 }, s_stored with { ChangedAt = DateTimeOffset.MaxValue }];
        FileStamp?[] stamps = [null, .. changes.Select(file => s_stamp with { File = file }), .. changes.Select(file => s_stamp with { Backup = file })];
        foreach (FileStamp? stamp in stamps)
        {
            var verdicts = new FileVerdicts(_ => false);
            verdicts.Record(s_file, new FileVerdict(Verdict.Damaged, "address"), stamp: null);
            verdicts.OnListed(_ => s_stamp);
            Assert.True(verdicts.IsUnusable(s_file));

            verdicts.OnListed(_ => stamp);

            Assert.Null(verdicts.Of(s_file));
        }
    }

    [Fact]
    public void Another_key_becomes_damage_when_the_key_opens_a_file_of_the_chain()
    {
        ulong opened = 2;
        var verdicts = new FileVerdicts(chain => chain == opened);
        verdicts.Record(s_file, new FileVerdict(Verdict.OtherKey, "address"), s_stamp);
        Assert.Equal(Verdict.OtherKey, verdicts.Of(s_file)!.Kind);

        opened = s_file.Chain;

        Assert.Equal(Verdict.Damaged, verdicts.Of(s_file)!.Kind);
    }
}
