using WebEtcd.Node.Consensus;
using WebEtcd.Node.Services;
using WebEtcd.Node.Startup;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;
using WebEtcd.Storage;

namespace WebEtcd.Node.Notifications;

/// <summary>
/// Keeps the UID, which tells this cluster's alerts from those of all others. Names and etcd's cluster ID repeat with the same flags.
/// The UID is the lowest identity of the members' data directories, which are random. It is stored, so that it outlasts that member.
/// A member lacks the stored UID if its checkpoint is from a release that did not know the entry. It then proposes one again, and the last one counts for all.
/// </summary>
/// <param name="isForced">True after --force-new-cluster. The original of the data may still run, so the UID is replaced.</param>
internal sealed class ClusterUidKeeper(
    EtcdStateMachine machine,
    ReadIndexCoordinator reads,
    Proposer proposer,
    MemberAnnouncement announcement,
    MemberDirectories directories,
    NodeIdentity identity,
    TimeProvider time,
    bool isForced) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The UID of a forced cluster until it is stored; otherwise 0.</summary>
    private ulong _replacement = isForced ? (ulong)Random.Shared.NextInt64(1, long.MaxValue) : 0;

    /// <summary>In hexadecimal. It needs no quorum, and any thread may read it.</summary>
    public string Current => $"{Choose():x16}";

    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal async Task StoreAsync(CancellationToken cancellation)
    {
        if (IsStored())
        {
            return;
        }

        // A new member may not have applied the entry with the UID yet.
        await reads.WaitAsync(cancellation);
        if (!IsStored())
        {
            InternalRaftRequest request = announcement.ToRequest(identity.MemberId, directories.Own.Id);
            request.ClusterMemberAttrSet.ClusterUid = Choose();
            await proposer.ProposeAsNodeAsync<EmptyResponse>(request, cancellation);
            Volatile.Write(ref _replacement, 0);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            do
            {
                try
                {
                    await StoreAsync(stoppingToken);
                }
                catch (EtcdException)
                {
                    // The next round tries again.
                }
            }
            while (await timer.WaitForNextTickAsync(stoppingToken));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    private bool IsStored() => _replacement == 0 && machine.Membership.ClusterUid != 0;

    private ulong Choose()
    {
        if (Volatile.Read(ref _replacement) is not 0 and var replacement)
        {
            return replacement;
        }

        // No directory is announced before the cluster has had its first quorum.
        return machine.Membership.ClusterUid is not 0 and var stored
            ? stored
            : machine.Membership.Members.Select(member => member.DirectoryId).Where(id => id != 0).DefaultIfEmpty(directories.Own.Id).Min();
    }
}
