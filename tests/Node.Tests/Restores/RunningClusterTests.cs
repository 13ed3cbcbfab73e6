using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing.S3;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Restores;

/// <summary>Restores from a bucket whose pieces are merged, vanish or fail while the restore runs.</summary>
[Collection(nameof(S3Environment))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class RunningClusterTests(S3Environment bucket) : IDisposable
{
    private const string Place = "s3://bucket/running";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-running-");
    private readonly Backups.ShiftedTime _time = new();

    public void Dispose()
    {
        _root.Delete(recursive: true);
        bucket.Reset();
    }

    [Fact]
    public async Task A_restore_goes_on_with_a_merged_piece_and_stops_at_its_target()
    {
        await using BackedUpNode member = await StartWithPiecesAsync();
        string state = Describe(member.Machine);
        string last = PathOfPiece(toRevision: 4);
        int firstReads = 0;
        string first = PathOfPiece(toRevision: 2);
        bucket.Server.Fault = request =>
        {
            firstReads += IsDownloadOf(request, first) ? 1 : 0;
            return IsDownloadOf(request, last) ? new S3Fault(Until: Task.Run(() => MergeAsync(member))) : null;
        };

        Assert.Equal(state, await RestoreLatestAsync());
        Assert.DoesNotContain(last, bucket.Server.Files.Keys);
        Assert.Equal((1, 1), (firstReads, CountDownloads(".db")));
    }

    [Fact]
    public async Task Latest_takes_a_new_target_instead_of_a_part_of_another_writers_piece()
    {
        await using BackedUpNode member = await StartWithPiecesAsync();
        string last = PathOfPiece(toRevision: 4);
        async Task MergeAsOtherWriterAsync()
        {
            await MergeAsync(member);
            string path = bucket.Server.Files.Keys.Single(path => ChainFile.Parse(Path.GetFileName(path)) is { From.Revision: < 4, To.Revision: > 4 });
            ChainFile merged = ChainFile.Parse(Path.GetFileName(path))!;
            bucket.Server.Files.TryRemove(path, out byte[]? bytes);
            bucket.Server.Files[path.Replace(merged.Name, (merged with { Writer = merged.Writer + 1 }).Name, StringComparison.Ordinal)] = bytes!;
        }

        bucket.Server.Fault = request => IsDownloadOf(request, last) ? new S3Fault(Until: Task.Run(MergeAsOtherWriterAsync)) : null;

        Assert.Equal(await RestoreLatestAsync(), Describe(member.Machine));
    }

    [Fact]
    public async Task Latest_takes_a_new_target_if_no_piece_leads_to_the_first()
    {
        BackedUpNode member = await StartWithPiecesAsync();
        await member.StopAsync();
        string last = PathOfPiece(toRevision: 4);
        bucket.Server.Fault = request =>
        {
            _ = IsDownloadOf(request, last) && bucket.Server.Files.TryRemove(last, out _);
            return null;
        };

        Assert.Contains("It has 2 keys", await RunRestoreAsync(0), StringComparison.Ordinal);
        Assert.Equal(1, CountDownloads(".db"));
    }

    [Theory]
    [InlineData(404, "NoSuchKey", "does not exist")]
    [InlineData(400, "BadRequest", "Try again. The last state that the other files reach is --at 3@")]
    public async Task A_piece_that_never_arrives_is_named(int status, string code, string words)
    {
        BackedUpNode member = await StartWithPiecesAsync();
        await member.StopAsync();
        string last = PathOfPiece(toRevision: 4);
        bucket.Server.Fault = request => IsDownloadOf(request, last) ? new S3Fault(status, code) : null;

        string refusal = await RunRestoreAsync(1);

        Assert.Contains(last, refusal, StringComparison.Ordinal);
        Assert.Contains(words, refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_goes_around_a_piece_that_cannot_be_read_as_the_list_says()
    {
        BackedUpNode member = await StartWithPiecesAsync();
        string state = Describe(member.Machine);
        await member.StopAsync();
        string path = PathOfPiece(toRevision: 3);
        ChainFile piece = ChainFile.Parse(Path.GetFileName(path))!;
        string twin = path.Replace(piece.Name, (piece with { Writer = piece.Writer + 1 }).Name, StringComparison.Ordinal);
        bucket.Server.Files[twin] = bucket.Server.Files[path];
        string unread = string.CompareOrdinal(path, twin) < 0 ? path : twin;
        bucket.Server.Fault = request => IsDownloadOf(request, unread) ? new S3Fault(403, "AccessDenied") : null;

        Assert.Equal(state, await RestoreLatestAsync());
        Assert.Equal((1, 1), (CountDownloads(unread), CountDownloads(".db")));
        string list = await RunAsync(4, "list", Place, $"--s3-endpoint={bucket.Server.Url}", "--check=latest");
        Assert.StartsWith("--at latest: reaches", list, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".db", 1)]
    [InlineData(".base", 1)]
    [InlineData(".changes", 1)]
    [InlineData(".json", 0)]
    public async Task Files_that_cannot_be_read_fail_a_check_but_no_plain_list(string suffix, int restoreCode)
    {
        BackedUpNode member = await StartWithPiecesAsync();
        await member.StopAsync();
        bucket.Server.Fault = request => IsDownloadOf(request, suffix) ? new S3Fault(400, "BadRequest") : null;

        Assert.Contains("not read: ", await RunAsync(0, "list", Place, $"--s3-endpoint={bucket.Server.Url}"), StringComparison.Ordinal);
        await RunAsync(4, "list", Place, $"--s3-endpoint={bucket.Server.Url}", "--check=latest");
        string[] restore = ["restore", Place, $"--s3-endpoint={bucket.Server.Url}", "--at=latest", "--data-dir", PathOf("target")];
        Assert.Contains($"{suffix} could not be read: the store answers 400", await RunAsync(restoreCode, restore), StringComparison.Ordinal);
    }

    private static bool IsDownloadOf(string request, string suffix) =>
        request.StartsWith("GET ", StringComparison.Ordinal) && request.EndsWith(suffix, StringComparison.Ordinal);

    /// <summary>The merged piece also has a later lease and a later write.</summary>
    private static async Task MergeAsync(BackedUpNode member)
    {
        await member.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = 1000 }, CallContext.None);
        await member.StepAsync();
        await member.PutAsync("later");
        await member.StepAsync();

        // A large piece ends the run of small ones.
        await member.PutAsync("large", bytes: 1_200_000);
        await member.PutAsync("large", bytes: 1_200_000);
        await member.StepAsync();
        await member.StepAsync();
    }

    private int CountDownloads(string suffix) => bucket.Server.Requests.Count(request => IsDownloadOf(request, suffix));

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private string PathOfPiece(long toRevision) => bucket.Server.Files.Keys.Single(
        path => ChainFile.Parse(Path.GetFileName(path)) is { } file && file.From.Revision == toRevision - 1 && file.To.Revision == toRevision);

    /// <summary>Each of the revisions 2 to 4 has a piece.</summary>
    private async Task<BackedUpNode> StartWithPiecesAsync()
    {
        bucket.Reset();
        S3Environment.GiveKeys();
        BackedUpNode member = await StartAsync(PathOf("data"), _time, $"--backup-dir={Place}", $"--backup-s3-endpoint={bucket.Server.Url}");
        for (int number = 0; number < 3; number++)
        {
            await member.PutAsync($"key{number}");
            await member.StepAsync();
        }

        // The member reads the header of the last piece once, when it lists it.
        await member.StepAsync();
        bucket.Server.Requests.Clear();
        return member;
    }

    private Task<string> RunRestoreAsync(int code) => RunAsync(
        code, "restore", Place, $"--s3-endpoint={bucket.Server.Url}", "--at=latest", "--bump-revision=0", "--data-dir", PathOf("target"));

    private async Task<string> RestoreLatestAsync()
    {
        await RunRestoreAsync(0);
        await using AuthNode node = await AuthNode.StartAsync(PathOf("target"), []);
        return Describe(node.Runtime.State.Machine);
    }
}
