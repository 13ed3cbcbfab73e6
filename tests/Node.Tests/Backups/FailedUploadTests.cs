using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Testing;
using WebEtcd.Testing.S3;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Whole members whose uploads or read-backs fail in a bucket.</summary>
[Collection(nameof(S3Environment))]
[Trait(Gate.Trait, Gate.Only)]
public sealed class FailedUploadTests : IDisposable
{
    private static readonly S3Fault Broken = new(400, "BadRequest");
    private static readonly S3Fault Missing = new(404, "NoSuchKey");

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-uploads-");
    private readonly ShiftedTime _time = new();
    private readonly S3Environment _bucket;
    private readonly string[] _flags;

    public FailedUploadTests(S3Environment bucket)
    {
        _bucket = bucket;
        _flags = ["--backup-dir=s3://bucket/f", $"--backup-s3-endpoint={bucket.Server.Url}"];
        bucket.Reset();
        S3Environment.GiveKeys();
    }

    private string Data => Path.Combine(_root.FullName, "data");

    private string[] Backups => Files(".db");

    private int NoteCount => Files(".json").Count(path => path.Contains(".db.", StringComparison.Ordinal));

    public void Dispose()
    {
        _root.Delete(recursive: true);
        _bucket.Reset();
        _bucket.Server.Uploads.Clear();
    }

    [Fact]
    public async Task A_backup_that_cannot_be_read_back_stays_alone_and_counts_once_it_is_read()
    {
        await using AuthNode node = await StartScheduledAsync();
        BackupJobs jobs = await AttemptAsync(node);
        DateTimeOffset? goodAt = jobs.State!.LastAt;
        Fail("GET", ".db", Broken);
        for (int attempt = 0; attempt < 3; attempt++)
        {
            await AttemptAsync(node);
            Assert.NotNull(jobs.State!.Problem);
            Assert.Equal((2, 2, goodAt), (Backups.Length, NoteCount, jobs.State.LastAt));
        }

        string unread = Backups[^1];
        _bucket.Server.Fault = _ => null;
        await AttemptAsync(node);
        Assert.Null(jobs.State!.Problem);
        Assert.Equal([unread], Backups);
        Assert.Equal(BackupName.TimeOf(unread), jobs.State.LastAt);
    }

    [Fact]
    public async Task A_backup_that_the_retry_finds_wrong_is_replaced()
    {
        await using AuthNode node = await StartScheduledAsync();
        Fail("GET", ".db", Broken);
        await AttemptAsync(node);
        string wrong = Assert.Single(Backups);
        _bucket.Server.Files[wrong][5000] ^= 1;
        _bucket.Server.Fault = _ => null;

        BackupJobs jobs = await AttemptAsync(node);

        Assert.NotEqual(wrong, Assert.Single(Backups));
        Assert.Equal(1, NoteCount);
        Assert.Empty(jobs.FindProblems());
    }

    [Fact]
    public async Task A_backup_whose_answer_is_lost_is_not_taken_for_that_of_another_cluster()
    {
        await using AuthNode node = await StartScheduledAsync();
        Fail("PUT", ".db", Broken with { IsStored = true });
        await AttemptAsync(node);
        string stored = Assert.Single(Backups);
        _bucket.Server.Fault = _ => null;

        await AttemptAsync(node);
        BackupJobs jobs = await AttemptAsync(node);

        Assert.NotEqual(stored, Assert.Single(Backups));
        Assert.Empty(jobs.FindProblems());
    }

    [Fact]
    public async Task An_unconfirmed_backup_that_is_refused_blocks_no_other_and_displaces_none()
    {
        await using AuthNode node = await StartScheduledAsync(keepCount: 2);
        await AttemptAsync(node);
        Fail("PUT", ".db", Broken with { IsStored = true });
        await AttemptAsync(node);
        string[] earlier = Backups;
        Fail("GET", earlier[1], new S3Fault(403, "AccessDenied"));

        await AttemptAsync(node);
        Assert.Equal(earlier, Backups[..^1]);

        await AttemptAsync(node);
        Assert.Equal(2, Backups.Length);
        Assert.Empty(Backups.Intersect(earlier));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_note_of_a_failed_backup_stays_until_the_pruning_has_tried_to_abort_its_upload(bool listsUploads)
    {
        await using AuthNode node = await StartScheduledAsync(keepCount: 5);
        Fail("PUT", ".db", Broken);
        await AttemptAsync(node);
        Assert.Equal(1, NoteCount);
        string path = _bucket.Server.Requests.Last(request => Matches(request, "PUT", ".db"))["PUT /".Length..];
        _bucket.Server.Uploads["left"] = new UnfinishedFile(path, []);
        _bucket.Server.Fault = request => !listsUploads && request.Contains("uploads", StringComparison.Ordinal) ? Broken : null;

        await AttemptAsync(node);

        Assert.Equal(listsUploads, _bucket.Server.Uploads.IsEmpty);
        Assert.Equal((1, 1), (Backups.Length, NoteCount));
    }

    [Fact]
    public async Task A_note_that_is_read_back_wrong_is_deleted()
    {
        await using AuthNode node = await StartScheduledAsync();
        Fail("GET", ".json", new S3Fault { Body = "{}" });

        await AttemptAsync(node);

        Assert.Contains(_bucket.Server.Requests, request => Matches(request, "PUT", ".json"));
        Assert.Empty(Files(".json"));
    }

    [Fact]
    public async Task Credentials_that_may_not_read_leave_one_note_of_the_member()
    {
        await using AuthNode node = await StartScheduledAsync();
        Fail("GET", ".json", new S3Fault(403, "AccessDenied"));
        for (int attempt = 0; attempt < 3; attempt++)
        {
            await AttemptAsync(node);
        }

        Assert.Single(Files(".json"), path => path.Contains("/member-", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_piece_that_cannot_be_read_back_stays_alone_and_counts_as_unsaved()
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, _flags);
        string[] before = Files(".changes");
        Fail("GET", ".changes", new S3Fault(403, "AccessDenied"));
        for (int attempt = 1; attempt <= 3; attempt++)
        {
            await member.PutAsync("key");
            await member.StepAsync();
            Assert.Equal(attempt, member.Backup.State.UnsavedRevisions);
            Assert.Single(Files(".changes").Except(before));
        }

        _bucket.Server.Fault = _ => null;
        await member.SettleAsync();
        Assert.Empty(member.Findings);
    }

    [Fact]
    public async Task A_piece_that_was_not_stored_blocks_no_other_if_missing_files_are_refused()
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, _flags);
        Fail("PUT", ".changes", Broken);
        await member.PutAsync("key");
        await member.StepAsync();
        Assert.Equal(1, member.Backup.State.UnsavedRevisions);

        _bucket.Server.Fault = request => Matches(request, "GET", ".changes") && !_bucket.Server.Files.ContainsKey(request["GET /".Length..])
            ? new S3Fault(403, "AccessDenied")
            : null;
        await member.StepAsync();

        Assert.Equal(0, member.Backup.State.UnsavedRevisions);
    }

    [Theory]
    [InlineData(20, false)]
    [InlineData(30, true)]
    public async Task A_piece_that_is_readable_late_is_continued_and_one_that_stays_missing_is_replaced(int seconds, bool isLost)
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, _flags);
        string[] before = Files(".changes");
        Fail("GET", ".changes", Missing);
        await member.PutAsync("key");
        await member.StepAsync();
        await member.PutAsync("key");
        _time.Pass(TimeSpan.FromSeconds(seconds));
        await member.StepAsync();
        string late = Assert.Single(Files(".changes").Except(before));
        Assert.Equal((2, isLost), (member.Backup.State.UnsavedRevisions, member.Backup.State.Problem is not null));

        _bucket.Server.Fault = _ => null;
        await member.SettleAsync();

        ChainFile next = ChainFile.Parse(Path.GetFileName(Assert.Single(Files(".changes").Except([.. before, late]))))!;
        Assert.Equal((isLost ? 1 : 2, 3), (next.From.Revision, next.To.Revision));
    }

    [Fact]
    public async Task A_base_is_saved_once_although_every_file_of_the_chain_is_readable_late()
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, _flags);
        _time.Shift(TimeSpan.FromSeconds(2));
        member.FullBackups.RequestBackup();
        await Patience.UntilAsync(() => !member.FullBackups.IsBusy);
        int earlier = _bucket.Server.Requests.Count;
        HashSet<string> seen = [.. _bucket.Server.Requests];
        _bucket.Server.Fault = request => (Matches(request, "GET", ".changes") || Matches(request, "GET", ".base")) && IsNew(request) ? Missing : null;

        for (int step = 0; step < 6; step++)
        {
            await member.PutAsync("key");
            _time.Pass(TimeSpan.FromSeconds(2));
            await member.Backup.StepAsync(isForced: false, TestContext.Current.CancellationToken);
            Assert.Null(member.Backup.State.Problem);
        }

        Assert.Single(_bucket.Server.Requests.Skip(earlier), request => Matches(request, "PUT", ".base"));

        bool IsNew(string request)
        {
            lock (seen)
            {
                return seen.Add(request);
            }
        }
    }

    [Fact]
    public async Task A_stop_does_not_wait_for_a_piece_that_is_not_readable_yet()
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, _flags);
        Fail("GET", ".changes", Missing);
        await member.PutAsync("key");
        await member.StepAsync();
        await member.PutAsync("key");

        await member.Backup.SaveLastChangesAsync();

        Assert.Single(Files(".changes").Select(path => ChainFile.Parse(Path.GetFileName(path))), file => file is { From.Revision: 1, To.Revision: 3 });
    }

    [Fact]
    public async Task A_full_backup_that_is_readable_late_is_not_taken_again()
    {
        await using AuthNode node = await StartScheduledAsync(keepCount: 5);
        Fail("GET", ".db", Missing);
        BackupJobs jobs = await AttemptAsync(node);
        for (int attempt = 0; attempt < 2; attempt++)
        {
            jobs.Full.RequestBackup();
            await jobs.Full.StepAsync(TestContext.Current.CancellationToken);
            _bucket.Server.Fault = _ => null;
        }

        Assert.Equal($"bucket/f/{jobs.Full.LastSaved!.Name}", Assert.Single(Backups));
    }

    [Fact]
    public async Task The_last_base_stays_until_a_later_one_is_saved()
    {
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, _time, [.. _flags, "--backup-keep=1"]);
        string first = Assert.Single(Backups);
        Fail("PUT", ".base", Broken);
        for (int attempt = 0; attempt < 2; attempt++)
        {
            _time.Shift(TimeSpan.FromSeconds(2));
            member.FullBackups.RequestBackup();
            await Patience.UntilAsync(() => !member.FullBackups.IsBusy);
            await member.StepAsync();
            Assert.Equal([first, $"bucket/f/{member.FullBackups.LastSaved!.Name}"], Backups);
        }

        _bucket.Server.Fault = _ => null;
        await member.StepAsync();
        await Patience.UntilAsync(() => !member.FullBackups.IsBusy);
        Assert.NotEqual(first, Assert.Single(Backups));

        await member.Backup.StepAsync(isForced: false, TestContext.Current.CancellationToken);
        await member.Jobs.Writer!.Cleanup;
        Assert.Single(Files(".base"));
    }

    private static bool Matches(string request, string method, string suffix) =>
        request.StartsWith(method, StringComparison.Ordinal) && request.EndsWith(suffix, StringComparison.Ordinal);

    private void Fail(string method, string suffix, S3Fault fault) =>
        _bucket.Server.Fault = request => Matches(request, method, suffix) ? fault : null;

    private string[] Files(string suffix) =>
        [.. _bucket.Server.Files.Keys.Where(path => path.EndsWith(suffix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    private Task<AuthNode> StartScheduledAsync(int keepCount = 1) => AuthNode.StartAsync(
        Data, ["--backup-schedule=1h", $"--backup-keep={keepCount}", .. _flags], services => services.AddSingleton<TimeProvider>(_time));

    private async Task<BackupJobs> AttemptAsync(AuthNode node)
    {
        _time.Pass(TimeSpan.FromHours(2));
        BackupJobs jobs = node.Get<BackupJobs>();
        await jobs.Full.StepAsync(TestContext.Current.CancellationToken);
        return jobs;
    }
}
