using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Backups;
using WebEtcd.Node.Tests.Security;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>The members that all cells share. Each starts when a cell first needs it, and one write serves many cells.</summary>
public sealed class WriteLab : IAsyncDisposable
{
    /// <summary>Each member's users sign in once. On a busy machine, their tokens can stay unused for longer than the default lifetime.</summary>
    private const string LongLogins = "--auth-token-ttl=86400";

    private const long QuotaBytes = 7 << 20;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("webetcd-writes-");
    private readonly ConcurrentDictionary<object, Lazy<object>> _results = new();
    private readonly ConcurrentStack<IAsyncDisposable> _started = new();
    private int _scenes;

    /// <summary>A member for refusals. Its users and limits change.</summary>
    internal Task<WriteMember> Guarded => Once("guarded", async () => await ServeAsync(Keep(await AuthNode.StartAsync(LongLogins))));

    /// <summary>A member with a small quota.</summary>
    internal Task<WriteMember> Tight =>
        Once("tight", async () => await ServeAsync(Keep(await AuthNode.StartAsync(LongLogins, $"--quota-backend-bytes={QuotaBytes}"))));

    internal Task<AuthNode> OtherCluster => Once("other", async () => Keep(await AuthNode.StartAsync()));

    /// <summary>A member with an audit log, a continuous backup and a following copy. Only one write runs on it at a time.</summary>
    internal Task<RecordedMember> Recorded => Once("recorded", StartRecordedAsync);

    /// <summary>A member from the continuous backup, after all writes.</summary>
    internal Task<AuthNode> Restored => Once("restored", async () =>
    {
        foreach (Way way in WriteMatrix.Rows)
        {
            foreach (WriteSize size in Enum.GetValues<WriteSize>())
            {
                // A write that fails is reported by its own cells.
                await Record.ExceptionAsync(() => WriteAsync(way, size));
            }
        }

        await (await Recorded).Backup.SettleAsync();

        // A second full backup would hide faults of the saved changes.
        Assert.Single(Directory.GetFiles(PathOf("backups"), "*.db"));
        await BackedUpNode.RunAsync(0, "restore", PathOf("backups"), "--at=latest", "--bump-revision=0", "--data-dir", PathOf("restored"));
        return Keep(await AuthNode.StartAsync(PathOf("restored"), []));
    });

    public async ValueTask DisposeAsync()
    {
        while (_started.TryPop(out IAsyncDisposable? started))
        {
            await started.DisposeAsync();
        }

        _root.Delete(recursive: true);
    }

    /// <summary>Does some work at the first call with this key, and returns its result to all.</summary>
    internal Task<T> Once<T>(object key, Func<Task<T>> work) => (Task<T>)_results.GetOrAdd(key, _ => new Lazy<object>(work)).Value;

    internal WriteScene NewScene(WriteMember member, Way way, WriteShape shape) => new(
        this,
        member,
        $"{WriteMember.Scenes}{Interlocked.Increment(ref _scenes)}/",
        shape with { Old = [.. shape.Old.TakeLast(way.MostKeys)] },
        way.NeedsRoot ? "root" : "alice",
        way.NeedsRoot ? member.Root : member.Alice);

    /// <summary>The write of a row on <see cref="Recorded"/>.</summary>
    internal Task<RecordedWrite> WriteAsync(Way way, WriteSize size) => Once((way.Name, size), async () =>
    {
        RecordedMember recorded = await Recorded;
        RecordedWrite write = await RecordedWrite.MakeAsync(NewScene(recorded.Member, way, WriteShape.Shrinking(size)), way);
        await recorded.Backup.StepAsync();
        return write;
    });

    private async Task<RecordedMember> StartRecordedAsync()
    {
        Backups.ShiftedTime time = new();
        time.Shift(TimeProvider.System.GetUtcNow() - time.GetUtcNow());
        BackedUpNode backup = Keep(await BackedUpNode.StartAsync(
            PathOf("data"), time, LongLogins, "--backup-dir", PathOf("backups"), "--audit-log", PathOf("audit.log")));
        WriteMember member = await ServeAsync(backup.Node);

        await File.WriteAllTextAsync(PathOf("password"), "rpw");
        AuthNode copy = Keep(
            await AuthNode.StartAsync("--follow", member.Url, "--follow-user=root", "--follow-password-file", PathOf("password")));
        SourceReplicator replicator = ActivatorUtilities.CreateInstance<SourceReplicator>(copy.Get<IServiceProvider>());
        await replicator.StartAsync(CancellationToken.None);
        Keep(new Stopper(replicator));

        // From now on the copy gets the writes as events, and not with its first backup.
        long revision = await WriteScene.PutAsync(member.Node, member.Root, "/", [("first", "")]);
        EtcdStateMachine copied = copy.Runtime.State.Machine;
        await Patience.UntilAsync(() => copied.Kv.CurrentRevision == revision);
        return new RecordedMember(member, backup, copied, PathOf("audit.log"));
    }

    private async Task<WriteMember> ServeAsync(AuthNode node) => Keep(await WriteMember.StartAsync(node));

    private T Keep<T>(T started)
        where T : IAsyncDisposable
    {
        _started.Push(started);
        return started;
    }

    private string PathOf(string name) => Path.Combine(_root.FullName, name);

    private sealed class Stopper(SourceReplicator replicator) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await replicator.StopAsync(CancellationToken.None);
            replicator.Dispose();
        }
    }
}

internal sealed record RecordedMember(WriteMember Member, BackedUpNode Backup, EtcdStateMachine Copy, string AuditFile);
