using System.Diagnostics;
using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Consensus;

/// <summary>Passes messages of other members to the raft thread, and snapshots to and from storage. Called on network threads.</summary>
internal sealed class PeerInbox(
    DriverInbox inbox,
    PeerAdmission admission,
    NodeStorage storage,
    SnapshotInstaller installer,
    EtcdStateMachine stateMachine,
    PeerCalls calls,
    MemberDirectories directories,
    OwnUrlRecord ownUrls,
    LogTimes times,
    ConsensusState state,
    MemoryBudget memory) : IPeerHandler
{
    /// <summary>Called when another member rejects this member because this member had another data directory before.</summary>
    public required Action<ulong, string> Rejected { get; init; }

    public required Func<string> CopyDescription { get; init; }

    public required RemovedExit Exit { get; init; }

    /// <summary>Called on the raft thread with a connected member that is not in the membership.</summary>
    public required Action<PeerAddress> Introduced { get; init; }

    /// <summary>Called on the raft thread with the leader and its term, each time its host refuses a connection.</summary>
    public required Action<ulong, ulong> LeaderEnded { get; init; }

    /// <summary>Called when a snapshot waits for a new checkpoint.</summary>
    public required Action CheckpointRequested { get; init; }

    /// <summary>The members that this one has removed with --force-new-cluster.</summary>
    public required IReadOnlyList<ulong> ForcedIds { get; init; }

    public required string Restore { get; init; }

    public DirectoryClaim Directory => directories.Own;

    public UrlClaim? OwnUrls => ownUrls.Claim;

    public ulong AppliedIndex => state.AppliedIndex;

    public bool Admit(ulong memberId, DirectoryClaim directory) => directories.Admit(memberId, directory);

    public void DirectoryRejected(ulong peerId, string peerCopy) => Rejected(peerId, peerCopy);

    public string DescribeCopy() => CopyDescription();

    public byte[] ReadAddresses() => storage.AddressFile.Read();

    public void WriteAddresses(byte[] content) => storage.AddressFile.Write(content);

    public void Receive(Message message)
    {
        if (message is { Type: MessageType.AppendResponse, Reject: false })
        {
            // Recorded here, because the raft thread may be syncing the disk and handle the message later.
            times.Acknowledged(message.From, message.Index, Stopwatch.GetTimestamp());
        }

        if (admission.Admit(message))
        {
            state.Trace?.OnReceived(message);
            inbox.Post(message);
        }
    }

    public void Introduce(PeerAddress member) => inbox.Post(_ => Introduced(member));

    public void ReportConnected(ulong memberId) => inbox.Post(node => node.ReportConnected(memberId));

    public void ReportUnreachable(ulong memberId) => inbox.Post(node => node.ReportUnreachable(memberId));

    public void ReportEnded(ulong memberId) => inbox.Post(node =>
    {
        if (node.SoftState.Leader == memberId)
        {
            LeaderEnded(memberId, node.HardState.Term);
        }

        node.ReportEnded(memberId);
    });

    public void ReportSnapshot(ulong memberId, bool delivered) => inbox.Post(node => node.ReportSnapshot(memberId, delivered));

    public void ReportSnapshotRejected() => storage.Verifier.OnSnapshotRejected();

    public bool IsRemoved(ulong memberId) => stateMachine.Membership.IsRemoved(memberId);

    public bool IsForcedOut(ulong memberId) => ForcedIds.Contains(memberId);

    public void RemovedFromCluster(ulong peerId) => Exit.OnRefused(peerId, isLeader: state.Role == RaftRole.Leader);

    public Task<ReadOnlyMemory<byte>> ServeAsync(ulong fromMemberId, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        calls.AnswerAsync(method, request, cancellation);

    public Task RefreshSnapshotAsync()
    {
        Task recent = storage.RefreshSnapshotAsync();
        if (!recent.IsCompleted)
        {
            CheckpointRequested();
        }

        return recent;
    }

    public ISnapshotSource? OpenSnapshot(ulong index) => storage.OpenSnapshot(index) is { } snapshot ? new SnapshotSource(snapshot) : null;

    public ISnapshotSink BeginReceive(SnapshotHeader header)
    {
        // The key index is built while the snapshot arrives, as long as it fits beside the current one and the clients.
        var manifest = SnapshotManifest.Decode(header.Manifest.Span);
        PendingRestore BeginRestore() => stateMachine.BeginRestore(manifest.Tables, manifest.AppliedIndex, () => memory.BothIndexesBytes);
        return new SnapshotSink(storage.ReceiveSnapshot(manifest, BeginRestore), inbox, installer, memory);
    }

    /// <summary>
    /// Replaces the metadata in the message with that of the received data, because the leader may have sent a newer snapshot than it announced.
    /// </summary>
    private static Message WithMetadataOf(SnapshotManifest manifest, IReadOnlyList<MemberRow> members, Message message)
    {
        var conf = new ConfState
        {
            Voters = [.. members.Where(member => !member.IsLearner).Select(member => member.Id)],
            Learners = [.. members.Where(member => member.IsLearner).Select(member => member.Id)],
        };
        message.Snapshot = new Snapshot(new SnapshotMetadata(manifest.AppliedIndex, manifest.AppliedTerm, conf), default);
        return message;
    }

    private sealed class SnapshotSource(StoredSnapshot snapshot) : ISnapshotSource
    {
        public ulong Index => snapshot.Manifest.AppliedIndex;

        public ReadOnlyMemory<byte> Manifest { get; } = snapshot.Manifest.Encode();

        public long Length => snapshot.Length;

        public int Read(long offset, Span<byte> target) => snapshot.Read(offset, target);

        public void Dispose() => snapshot.Dispose();
    }

    private sealed class SnapshotSink(IncomingSnapshot incoming, DriverInbox inbox, SnapshotInstaller installer, MemoryBudget memory) : ISnapshotSink
    {
        private bool _isOwnedByInstaller;

        public long Received => incoming.Received;

        public void Write(long offset, ReadOnlySpan<byte> data)
        {
            incoming.Write(offset, data);
            memory.ArrivingIndexBytes = (incoming.Records as PendingRestore)?.ExpectedIndexBytes ?? 0;
        }

        /// <summary>
        /// Completes when the snapshot is installed or rejected. Until then no other snapshot may be received, because it would replace a snapshot that Raft
        /// has accepted.
        /// </summary>
        public Task CompleteAsync(Message snapshotMessage)
        {
            incoming.Complete();
            var restore = (PendingRestore)incoming.Records!;
            PreparedRestore prepared = incoming.Read(store => restore.Finish(store, memory));
            memory.ArrivingIndexBytes = restore.ExpectedIndexBytes;
            Message message = WithMetadataOf(incoming.Manifest, prepared.Members, snapshotMessage);
            _isOwnedByInstaller = true;
            Task installed = installer.CreateResultTask();
            inbox.Post(node => installer.PassToRaft(incoming, prepared, message, node));
            return installed;
        }

        public void Dispose()
        {
            memory.ArrivingIndexBytes = 0;
            if (!_isOwnedByInstaller)
            {
                incoming.Dispose();
            }
        }
    }
}
