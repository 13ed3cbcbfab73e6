using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Testing;

using static WebEtcd.Node.Tests.Backups.ListedFiles;

namespace WebEtcd.Node.Tests.Joining;

public sealed class PredecessorTests
{
    private const string Three = "--initial-cluster=n1=http://localhost:2380,n2=http://localhost:2381,n3=http://localhost:2382";
    private const string Join = "--join=http://localhost:2380 --cluster-size=1";
    private const ulong Chain = 0xa;
    private readonly ListedFiles _files = new();
    private readonly SteppedTime _time = new();

    [Theory]
    [InlineData("", true, true)]
    [InlineData(Three, true, false)]
    [InlineData($"{Three} --force-new-cluster", true, true)]
    [InlineData(Join, true, false)]
    [InlineData($"{Three} --initial-cluster-state=existing", false, false)]
    [InlineData("--follow=http://localhost:1", false, true)]
    public void The_flags_decide_who_is_checked(string flags, bool isChecked, bool runsAlone)
    {
        NodeOptions options = OptionsOf(flags.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal((isChecked, runsAlone), (PredecessorRules.IsChecked(options), PredecessorRules.WouldRunAlone(options, hasRunAlone: false)));
        Assert.True(PredecessorRules.WouldRunAlone(options, hasRunAlone: true));
        options.Backups.Directory = "";
        Assert.False(PredecessorRules.IsChecked(options));
    }

    [Theory]
    [InlineData("n1", 1, 1, false)]
    [InlineData("n1", 2, 1, true)]
    [InlineData("n1", 1, 2, true)]
    [InlineData("n2", 2, 2, false)]
    public void A_predecessor_has_the_name_and_a_write(string name, int noted, int chainEnd, bool isFound)
    {
        _files.AddNote(NoteOf(noted, OtherDirectory) with { Chains = [Chain] });
        _files.AddPiece(Chain, 1, chainEnd);

        Assert.Equal(isFound, PredecessorRules.Find(_files.ToListing(), name) is not null);
    }

    [Theory]
    [InlineData("n1", 1, false)]
    [InlineData("n1", 2, true)]
    [InlineData("n1-a", 2, false)]
    public void Without_notes_the_names_of_the_files_decide(string writer, int chainEnd, bool isFound)
    {
        _files.AddBase(Chain, 1, _files.AddBackup(NameAt(1, writer), note: null));
        _files.AddPiece(Chain, 1, chainEnd);

        Assert.Equal(isFound, PredecessorRules.Find(_files.ToListing(), "n1") is not null);
        _files.AddNote(NoteOf(1, OtherDirectory) with { MemberNames = [], Chains = [Chain] });
        Assert.Equal(isFound, PredecessorRules.Find(_files.ToListing(), "n1") is not null);
    }

    [Theory]
    [InlineData(7, "n2", true)]
    [InlineData(7, "", false)]
    [InlineData(8, "n2", false)]
    public void Only_a_member_of_the_same_cluster_that_has_had_a_quorum_vouches(ulong clusterId, string name, bool vouches)
    {
        MemberRecord[] members = [new(1, "", [], [], IsLearner: false), new(2, name, [], [], IsLearner: false)];

        Assert.Equal(vouches, PredecessorRules.Vouches(new MemberAnswer(new NodeIdentity(clusterId, 2), members), clusterId: 7));
    }

    [Fact]
    public void A_member_that_was_removed_has_no_predecessor()
    {
        _files.AddBase(Chain, 5, _files.AddBackup(NoteOf(5, OtherDirectory) with { Chains = [Chain] }));
        _files.AddNote(NoteOf(9, OtherDirectory) with { MemberNames = ["n2"] });

        Assert.Null(PredecessorRules.Find(_files.ToListing(), "n1"));
    }

    [Fact]
    public void The_message_first_names_members_that_may_still_run()
    {
        _files.AddBackup(NoteOf(5, OtherDirectory));
        string alone = Explain();
        _files.AddNote(NoteOf(9, OtherDirectory) with { MemberNames = ["n1", "n2", "n3"], Chains = [Chain] });
        _files.AddPiece(Chain, 5, 9);

        Assert.Matches("^Choose one of three ways. .1. Mount .*Helm.* restore /backups --key-file 'my key' --data-dir .* --name n1\n.3. .* another --backup-dir", alone);
        Assert.Matches(@"^If the other members \(n2, n3\) still run with their data, replace .* restore /backups --at latest --key", Explain());

        string Explain()
        {
            NodeOptions options = OptionsOf();
            options.Backups.KeyFile = "my key";
            return PredecessorRules.Explain(PredecessorRules.Find(_files.ToListing(), "n1")!, options).NextStep;
        }
    }

    [Fact]
    public async Task A_waiting_process_notices_that_the_backups_are_gone_but_not_that_they_are_unreadable()
    {
        string backup = _files.AddBackup(NoteOf(5, OtherDirectory));
        bool isReadable = true;
        PredecessorSearch search = SearchOf(() => isReadable ? Task.FromResult(_files.ToListing()) : throw new UnauthorizedAccessException());
        Assert.NotNull(await search.FindObstacleAsync());

        isReadable = false;
        _time.Advance(PredecessorSearch.RepeatInterval);
        Assert.NotNull(await search.FindObstacleAsync());

        isReadable = true;
        _files.Backups.Remove(backup);
        Assert.NotNull(await search.FindObstacleAsync());
        _time.Advance(PredecessorSearch.RepeatInterval);
        Assert.Null(await search.FindObstacleAsync());
    }

    [Fact]
    public async Task A_location_that_hangs_delays_the_start_once()
    {
        PredecessorSearch search = SearchOf(() => new TaskCompletionSource<PlaceListing>().Task);
        Task<JoinReason?> first = search.FindObstacleAsync();
        _time.Advance(PredecessorSearch.MaxWait - TimeSpan.FromSeconds(1));
        Assert.False(first.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(await first.Soon());

        _time.Advance(TimeSpan.FromHours(1));
        Assert.Null(await search.FindObstacleAsync().Soon());
    }

    [Theory]
    [InlineData("outage", true)]
    [InlineData("note", true)]
    [InlineData("lasting", false)]
    public async Task Only_an_error_that_may_pass_is_waited_for(string fault, bool waits)
    {
        _files.AddBackup(NoteOf(5, OtherDirectory));
        var calls = new S3Calls(new S3Address("bucket", ""), new S3Settings(null, null));
        int attempts = 0;
        Task<JoinReason?> found = SearchOf(() => Task.FromResult(++attempts > 1 ? _files.ToListing() : fault switch
        {
            "note" => PlaceListing.Empty with { UnusableNotes = [new FileVerdict(Verdict.NotRead, "note")] },
            _ => throw calls.Failure("down", fault == "outage" ? S3Trouble.Outage : S3Trouble.Lasting),
        })).FindObstacleAsync();

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(waits, await found.Soon() is not null);
    }

    private static NodeOptions OptionsOf(params string[] flags)
    {
        NodeOptionsResult parsed = NodeOptionsParser.Parse(
            ["--name=n1", "--backup-dir=/backups", "--backup-continuous", .. flags], new Dictionary<string, string?>());
        Assert.Empty(parsed.Errors);
        return parsed.Options!;
    }

    private PredecessorSearch SearchOf(Func<Task<PlaceListing>> read) => new(OptionsOf(), _ => read(), _time, NullLogger.Instance);
}
