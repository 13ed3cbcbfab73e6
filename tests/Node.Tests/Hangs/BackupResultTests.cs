using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Hangs;

/// <summary>Backups whose place hangs or vanishes, although no call fails.</summary>
public sealed class BackupResultTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(6);

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-results-");
    private readonly SkippingTime _time = new();
    private readonly HangingDisk _disk = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private string Data => Path.Combine(_root.FullName, "data");

    private string Place => Path.Combine(_root.FullName, "place");

    public void Dispose()
    {
        _disk.Resume();
        _root.Delete(recursive: true);
    }

    [Fact]
    public async Task A_backup_that_hangs_is_overdue_until_it_ends()
    {
        await using AuthNode node = await StartAsync();
        using BackupJobs jobs = CreateJobs(node, new DirectoryPlace(Place, _disk));
        _disk.Hang(Place);
        Task step = LongWork.RunAsync(() => jobs.Full.StepAsync(Cancellation), Cancellation).Unwrap();
        await Patience.UntilAsync(() => !_disk.AwaitedPaths.IsEmpty);
        Assert.Empty(jobs.FindProblems());

        _time.Skip(Interval / 2);
        Assert.Equal(FindingCodes.BackupOverdue, Assert.Single(jobs.FindProblems()).Code);
        _disk.Resume();
        await step.Soon();
        Assert.Empty(jobs.FindProblems());
    }

    [Fact]
    public async Task A_listing_that_hangs_is_named_before_a_backup_is_overdue()
    {
        await using AuthNode node = await StartAsync();
        using BackupJobs jobs = CreateJobs(node, new SilentPlace());
        _ = jobs.Full.StepAsync(Cancellation);
        _time.Skip(TimeSpan.FromMinutes(3));
        Assert.Equal("The place of the backups does not answer", Assert.Single(jobs.FindProblems()).Title);
    }

    [Fact]
    public async Task A_new_backup_does_not_hide_that_the_earlier_ones_have_vanished()
    {
        await using AuthNode node = await StartAsync();
        using BackupJobs jobs = CreateJobs(node, new DirectoryPlace(Place));
        await jobs.Full.StepAsync(Cancellation);
        Directory.Delete(Place, recursive: true);
        _time.Skip(TimeSpan.FromSeconds(2));
        jobs.Full.RequestBackup();
        await jobs.Full.StepAsync(Cancellation);

        Assert.Single(Directory.GetFiles(Place));
        Finding finding = Assert.Single(jobs.FindProblems());
        Assert.Equal((FindingCodes.BackupGone, FindingLevel.Warning), (finding.Code, finding.Level));
        _time.Skip(TimeSpan.FromHours(1));
        Assert.Equal(FindingLevel.Advice, Assert.Single(jobs.FindProblems()).Level);
    }

    [Fact]
    public async Task A_backup_of_an_earlier_process_is_missed_until_it_is_back_even_if_compressed()
    {
        string name = BackupName.Of("n1-", _time.GetUtcNow(), isEncrypted: false);
        var watch = new LastBackupWatch(new DirectoryPlace(_root.FullName), _time, NullLogger.Instance);
        watch.Resume([name], listed: []);
        _time.Skip(TimeSpan.FromDays(2));
        Assert.Equal(FindingLevel.Warning, Assert.Single(watch.FindProblems()).Level);

        watch.RecordSaved(BackupName.Of("n1-", _time.GetUtcNow(), isEncrypted: false));
        await File.WriteAllBytesAsync(Path.Combine(_root.FullName, name + ".gz"), [1], Cancellation);
        await watch.ListAsync(Cancellation);
        Assert.Empty(watch.FindProblems());
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_next_step_of_a_continuous_backup_notices_an_empty_directory()
    {
        var time = new Backups.ShiftedTime();
        await using BackedUpNode member = await BackedUpNode.StartAsync(Data, time, $"--backup-dir={Place}");
        await member.PutAsync("key");
        await member.SettleAsync();
        Array.ForEach(Directory.GetFiles(Place), File.Delete);
        time.Shift(TimeSpan.FromSeconds(2));

        await member.Backup.StepAsync(isForced: false, Cancellation);
        Assert.DoesNotContain("lose nothing", member.Backup.State.Loss, StringComparison.Ordinal);
        Assert.Contains(member.Findings, finding => finding.Code == FindingCodes.BackupGone);
    }

    [Fact]
    public void An_old_sight_of_the_place_promises_nothing() => Assert.Equal(
        "All changes were saved. The backup location was last checked 40 s ago.",
        new ContinuousBackupState(Place, IsStandby: false) { UnseenTime = TimeSpan.FromSeconds(40) }.Loss);

    private static BackupJobs CreateJobs(AuthNode node, IBackupPlace place)
    {
        NodeRuntime runtime = node.Runtime;
        var settings = new BackupSettings("default", new BackupPace(Interval, null), IsContinuous: false, KeepCount: 1);
        return new BackupJobs(
            settings, place, node.Get<BackupMember>(), runtime.State.Machine, runtime.Consensus.State.Pressure,
            runtime.Memory, runtime.Events, runtime.Clock, Random.Shared, NullLogger.Instance);
    }

    private Task<AuthNode> StartAsync() => AuthNode.StartAsync(Data, [], services => services.AddSingleton<TimeProvider>(_time));

    private sealed class SilentPlace : IBackupPlace
    {
        public string Address => "silent";

        public bool RepeatsReads => true;

        public string AddressOf(string name) => name;

        public IBackupPlace Inner(string name) => this;

        public Task<IReadOnlyList<StoredFile>> ListAsync(CancellationToken cancellation) => new TaskCompletionSource<IReadOnlyList<StoredFile>>().Task;

        public Task SaveAsync(string name, IAsyncEnumerable<ReadOnlyMemory<byte>> content, Func<Stream, Task>? check, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<Stream> OpenAsync(string name, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DeleteAsync(string name, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DeleteAllAsync(IReadOnlyList<string> names, CancellationToken cancellation) => throw new NotSupportedException();

        public Task DeleteUnfinishedAsync(Predicate<string> isOwnFile, CancellationToken cancellation) => throw new NotSupportedException();
    }
}
