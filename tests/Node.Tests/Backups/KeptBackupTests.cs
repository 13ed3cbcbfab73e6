using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using WebEtcd.Cli;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Observation;
using WebEtcd.Node.Observation.History;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;
using WebEtcd.Testing.S3;
using static WebEtcd.Node.Tests.Backups.BackedUpNode;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>Whole members whose place has the files of other clusters, of released versions, or damaged ones.</summary>
[Collection(nameof(S3Environment))]
public sealed class KeptBackupTests(S3Environment bucket) : IDisposable
{
    private const string NothingLost = "A disaster would lose nothing now.";
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-kept-");
    private readonly ShiftedTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Place => PathOf("place");

    private string[] FullBackups => [.. Directory.GetFiles(Place, "*.db").Order(StringComparer.Ordinal)];

    private string[] BucketFlags => ["--backup-dir=s3://bucket/kept", $"--backup-s3-endpoint={bucket.Server.Url}"];

    public void Dispose()
    {
        _root.Delete(recursive: true);
        bucket.Reset();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_empty_start_keeps_the_backups_of_the_lost_cluster_and_prints_their_restore()
    {
        string state;
        await using (BackedUpNode lost = await StartAsync("lost", "--backup-keep=1"))
        {
            await lost.PutAsync("key");
            await lost.SettleAsync();
            state = Describe(lost.Machine);
        }

        string[] files = [.. FullBackups, .. Directory.GetFiles(Path.Combine(Place, ChainStore.Folder))];
        _time.Shift(TimeSpan.FromMinutes(2));
        await FoundElsewhereAsync(PathOf("empty"));
        await using BackedUpNode empty = await StartAsync("empty", "--backup-keep=1");
        for (int i = 0; i < 3; i++)
        {
            await empty.PutAsync("new");
            _time.Shift(TimeSpan.FromDays(2));
            await empty.TakeFullBackupAsync();
        }

        Assert.All(files, file => Assert.True(File.Exists(file), file));
        Assert.Equal(2, FullBackups.Length);
        Assert.Equal(2, (await ListAsync()).Clusters.Count);
        Finding finding = Assert.Single(empty.Findings);
        Assert.Equal(PlaceFindings.NewClusterTitle, finding.Title);
        string arguments = finding.NextStep.Split("webetcd snapshot restore ")[1].Split('\n')[0];
        Assert.Equal(state, await RestoreAsync(ShellWords.Of(arguments)));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Two_clusters_with_one_name_and_schedule_keep_each_others_backups_and_report_it()
    {
        var time = new FakeTimeProvider(new DateTimeOffset(2030, 1, 31, 3, 0, 0, TimeSpan.Zero));
        await using AuthNode production = await StartScheduledAsync("production", time);
        await using AuthNode copy = await StartScheduledAsync("copy", time);
        BackupJobs[] clusters = [production.Get<BackupJobs>(), copy.Get<BackupJobs>()];
        for (int round = 0; round < 3; round++)
        {
            time.Advance(TimeSpan.FromHours(2));
            await Task.WhenAll(clusters.Select(jobs => Task.Run(() => jobs.Full.StepAsync(Cancellation), Cancellation)));
            Assert.All(clusters, jobs => Assert.Null(jobs.State!.Problem));
            Assert.Equal(2, Newest().Intersect(FullBackups).Count());
        }

        // A cluster that sees the other's short claim of its new name keeps its old backup in doubt. The next pruning deletes that one.
        time.Advance(TimeSpan.FromHours(2));
        foreach (BackupJobs jobs in clusters)
        {
            await jobs.Full.StepAsync(Cancellation);
        }

        Assert.Equal(Newest().Order(StringComparer.Ordinal), FullBackups);
        Assert.All(clusters, jobs => Assert.Equal(PlaceFindings.SharedTitle, Assert.Single(jobs.FindProblems()).Title));
        Assert.Equal(4, Directory.GetFiles(Path.Combine(Place, NoteStore.Folder)).Length);

        IEnumerable<string> Newest() => clusters.Select(jobs => Path.Combine(Place, jobs.Full.LastSaved!.Name));
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task An_upgraded_member_prunes_the_backups_that_its_events_prove_and_no_others()
    {
        AuthNode released = await StartScheduledAsync("data", _time);
        await released.Keys.PutAsync(new PutRequest { Key = AuthNode.Bytes("key") }, CallContext.None);
        await released.Get<BackupJobs>().Full.StepAsync(Cancellation);
        released.Get<EventLedger>().Add(released.Get<NodeEvents>().Ring.After(0));
        released.Get<EventHistory>().Flush();
        await released.StopAsync();

        // Released versions wrote no notes.
        Directory.Delete(Path.Combine(Place, NoteStore.Folder), recursive: true);
        string proved = Assert.Single(FullBackups);
        _time.Shift(TimeSpan.FromSeconds(5));
        string unproved = Path.Combine(Place, BackupName.Of("default-", _time.GetUtcNow(), isEncrypted: false));
        File.Copy(proved, unproved);
        _time.Shift(TimeSpan.FromHours(2));
        await using AuthNode upgraded = await StartScheduledAsync("data", _time);
        BackupJobs jobs = upgraded.Get<BackupJobs>();
        await jobs.Full.StepAsync(Cancellation);

        Assert.Equal([unproved, Path.Combine(Place, jobs.Full.LastSaved!.Name)], FullBackups);
        Assert.Equal(PlaceFindings.KeptTitle, Assert.Single(jobs.FindProblems()).Title);
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData("*.changes", false)]
    [InlineData("*.changes", true)]
    [InlineData("*.db", false)]
    public async Task A_damaged_file_is_reported_and_a_full_backup_mends_the_latest_state(string pattern, bool keepsSize)
    {
        await using BackedUpNode member = await StartAsync("data");
        for (int i = 0; i < 3; i++)
        {
            await member.PutAsync("key");
            await member.StepAsync();
        }

        await member.StepAsync();
        string file = Directory.GetFiles(Place, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal).TakeLast(2).First();
        byte[] content = await File.ReadAllBytesAsync(file, Cancellation);
        await File.WriteAllBytesAsync(file, keepsSize ? [.. content[..^20], (byte)~content[^20], .. content[^19..]] : content[..50], Cancellation);
        File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddMinutes(1));
        _time.Shift(TimeSpan.FromSeconds(2));
        await member.StepAsync();
        Assert.NotEqual(NothingLost, member.Backup.State.Loss);

        await member.SettleAsync();
        Assert.Contains(member.Findings, finding => finding.Title == "A file of the continuous backup is damaged");
        Assert.Equal(NothingLost, member.Backup.State.Loss);
        Assert.Equal(Describe(member.Machine), await RestoreAsync([Place, "--at=latest"]));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(int.MaxValue, true)]
    public async Task A_listed_piece_that_is_missing_is_a_problem_only_if_that_repeats(int misses, bool isProblem)
    {
        await using BackedUpNode member = await StartInBucketAsync();
        var position = new BackupPosition(1, 1, _time.GetUtcNow().ToUnixTimeMilliseconds());
        string name = new ChainFile(7, position, position, Writer: 2, IsEncrypted: false).Name;
        string ownBase = bucket.Server.Files.Keys.First(path => path.EndsWith(".base", StringComparison.Ordinal));
        int reads = 0;
        bucket.Server.Fault = request =>
            request.EndsWith(name, StringComparison.Ordinal) && Interlocked.Increment(ref reads) <= misses ? new S3Fault(404, "NoSuchKey") : null;
        bucket.Server.Files[ownBase[..(ownBase.LastIndexOf('/') + 1)] + name] = new byte[100];

        await member.StepAsync();

        Assert.InRange(reads, 2, int.MaxValue);
        Assert.Equal(isProblem, member.Backup.State.Problem is not null);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_files_of_a_missing_backup_stay_for_six_hours_of_the_monotonic_clock()
    {
        await using BackedUpNode member = await StartAsync("data");
        await member.PutAsync("key");
        await member.SettleAsync();
        await member.TakeFullBackupAsync();
        string changes = Path.Combine(Place, ChainStore.Folder);
        string[] files = Directory.GetFiles(changes);
        File.Delete(FullBackups[0]);

        await member.StepAsync();
        _time.Shift(TimeSpan.FromHours(7));
        _time.Pass(TimeSpan.FromHours(5));
        await member.StepAsync();
        Assert.Empty(files.Except(Directory.GetFiles(changes)));

        _time.Pass(TimeSpan.FromHours(1));
        await member.StepAsync();
        Assert.Equal(FullBackups.Length, Directory.GetFiles(changes, "*.base").Length);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task One_listing_without_the_notes_does_not_let_a_cut_backup_displace_a_good_one()
    {
        bucket.Reset();
        S3Environment.GiveKeys();
        await using AuthNode node = await AuthNode.StartAsync(
            PathOf("data"), ["--backup-schedule=1h", "--backup-keep=2", .. BucketFlags], services => services.AddSingleton<TimeProvider>(_time));
        ScheduledBackups backups = node.Get<BackupJobs>().Full;
        string good = await TakeAsync();
        bucket.Server.Files[await TakeAsync()] = [1];

        int listings = 0;
        bucket.Server.Fault = request =>
        {
            bool isPruning = backups.LastSaved!.Position == backups.LastCaptured && Backups().Length == 3;
            bool isOfNotes = request.Contains("list-type", StringComparison.Ordinal) && request.Contains(NoteStore.Folder, StringComparison.Ordinal);
            return isPruning && isOfNotes && ++listings == 1 ? new S3Fault { Body = "<R><IsTruncated>false</IsTruncated></R>" } : null;
        };
        await TakeAsync();

        Assert.InRange(listings, 1, int.MaxValue);
        Assert.Contains(good, Backups());

        string[] Backups() => [.. bucket.Server.Files.Keys.Where(BackupName.IsBackup)];

        async Task<string> TakeAsync()
        {
            _time.Shift(TimeSpan.FromHours(2));
            await backups.StepAsync(Cancellation);
            return $"bucket/kept/{backups.LastSaved!.Name}";
        }
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Files_of_an_earlier_process_promise_nothing_until_they_are_read()
    {
        BackedUpNode first = await StartInBucketAsync();
        await first.PutAsync("key");
        await first.SettleAsync();
        await first.PutAsync("key");
        await first.SettleAsync();
        await first.StopAsync();

        bucket.Server.Fault = request => request.StartsWith("GET ", StringComparison.Ordinal) && request.EndsWith(".base", StringComparison.Ordinal)
            ? new S3Fault(403, "InvalidObjectState")
            : null;
        AuthNode node = await AuthNode.StartAsync(
            PathOf("data"), ["--backup-continuous", .. BucketFlags], services => services.AddSingleton<TimeProvider>(_time));
        await using var second = new BackedUpNode(node, PathOf("data"), _time);
        await second.StepAsync();
        Assert.Contains("not all of their files have been checked", second.Backup.State.Loss, StringComparison.Ordinal);
        Assert.Contains("the file is archived", Assert.Single(second.Findings).Cause, StringComparison.Ordinal);

        bucket.Server.Fault = _ => null;
        await second.StepAsync();
        Assert.Equal(NothingLost, second.Backup.State.Loss);
        Assert.Empty(second.Findings);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Keys_that_may_not_delete_are_a_finding_until_they_may()
    {
        const string Title = "The continuous backup cannot delete its old files";
        await using BackedUpNode member = await StartInBucketAsync();
        bucket.Server.Fault = request => request.StartsWith("DELETE ", StringComparison.Ordinal) ? new S3Fault(403, "AccessDenied") : null;
        for (int i = 0; i < 2; i++)
        {
            await member.PutAsync("small");
            await member.StepAsync();
        }

        // A large piece ends the run of small ones.
        await member.PutAsync("large", bytes: 1_200_000);
        await member.PutAsync("large", bytes: 1_200_000);
        await member.StepAsync();
        await member.StepAsync();
        Assert.Contains(member.Findings, finding => finding.Title == Title);

        bucket.Server.Fault = _ => null;
        await member.StepAsync();
        Assert.DoesNotContain(member.Findings, finding => finding.Title == Title);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Archived_files_stop_neither_a_restore_nor_the_backups_of_another_cluster()
    {
        await using (BackedUpNode lost = await StartInBucketAsync())
        {
            await lost.PutAsync("key");
            await lost.SettleAsync();
        }

        string[] names = [.. bucket.Server.Files.Keys.Select(path => Path.GetFileName(path))];
        Archive([.. names.Where(name => name.EndsWith(".json", StringComparison.Ordinal))]);
        string output = await RunAsync(
            0, "restore", "s3://bucket/kept", $"--s3-endpoint={bucket.Server.Url}", "--at=latest", "--data-dir", PathOf("restored"));
        Assert.Contains("It has 1 key,", output, StringComparison.Ordinal);
        Assert.Contains("Cannot look for earlier restores", output, StringComparison.Ordinal);

        Archive(names);
        _time.Shift(TimeSpan.FromDays(2));
        await using BackedUpNode restored = await BackedUpNode.StartAsync(PathOf("restored"), _time, [.. BucketFlags, "--backup-keep=1"]);
        await restored.PutAsync("later");
        await restored.TakeFullBackupAsync();
        Assert.Equal(NothingLost, restored.Backup.State.Loss);
        Assert.Null(restored.Jobs.State!.Problem);
        Assert.Empty(names.Except(bucket.Server.Files.Keys.Select(path => Path.GetFileName(path))));

        void Archive(string[] files) => bucket.Server.Fault = request =>
            request.StartsWith("GET ", StringComparison.Ordinal) && files.Any(file => request.EndsWith(file, StringComparison.Ordinal))
                ? new S3Fault(403, "InvalidObjectState")
                : null;
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task Neither_latest_nor_doctor_takes_a_test_copy_that_an_idle_cluster_has_seen()
    {
        await using BackedUpNode production = await StartAsync("production");
        await production.PutAsync("key");
        await production.SettleAsync();
        await RunAsync(0, "restore", Place, "--at=latest", "--data-dir", PathOf("copy"));
        _time.Shift(TimeSpan.FromMinutes(2));
        await using BackedUpNode copy = await StartAsync("copy");
        await copy.PutAsync("test");
        await copy.SettleAsync();

        await production.StepAsync();
        using var deadline = new CancellationTokenSource(Patience.Long);
        while ((await ListAsync()).Clusters.All(cluster => cluster.Notes.All(note => note.SeenRestores.Count == 0)))
        {
            await Task.Delay(50, deadline.Token);
        }

        string refusal = await RunAsync(1, "restore", Place, "--at=latest", "--data-dir", PathOf("target"));
        Assert.Contains("Choose one with --chain", refusal, StringComparison.Ordinal);

        await using StringWriter plan = new();
        await DoctorCommand.RunAsync(["--backup-dir", Place], plan, plan, LocalCopies.ReadAsync);
        foreach (BackupChain chain in (await ListAsync()).Chains)
        {
            Assert.Contains($"--chain {chain.Name} --at latest", refusal, StringComparison.Ordinal);
            Assert.Contains($"--chain {chain.Name} --at latest", plan.ToString(), StringComparison.Ordinal);
        }
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private Task<PlaceListing> ListAsync() => PlaceListing.ReadAsync(new DirectoryPlace(Place), _time.GetUtcNow(), Cancellation);

    private Task<BackedUpNode> StartAsync(string data, params string[] flags) => BackedUpNode.StartAsync(PathOf(data), _time, ["--backup-dir", Place, .. flags]);

    private Task<BackedUpNode> StartInBucketAsync()
    {
        bucket.Reset();
        S3Environment.GiveKeys();
        return BackedUpNode.StartAsync(PathOf("data"), _time, BucketFlags);
    }

    private Task<AuthNode> StartScheduledAsync(string data, TimeProvider time) => AuthNode.StartAsync(
        PathOf(data), ["--backup-schedule=1h", "--backup-keep=1", "--backup-dir", Place], services => services.AddSingleton(time));

    private async Task<string> RestoreAsync(string[] arguments)
    {
        await RunAsync(0, ["restore", .. arguments, "--bump-revision=0", "--data-dir", PathOf("target")]);
        await using AuthNode node = await AuthNode.StartAsync(PathOf("target"), []);
        return Describe(node.Runtime.State.Machine);
    }
}
