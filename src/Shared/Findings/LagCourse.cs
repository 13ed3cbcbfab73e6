using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Follows one member for as long as it is behind, and decides whether it stays behind or catches up.</summary>
internal sealed class LagCourse
{
    /// <summary>A member stays behind after this time without a gain. It catches up again when it has gained for as long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>A stuck connection is closed after five seconds and opened again. That is no loss of contact.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(8);

    private readonly Queue<Standing> _recent = new();
    private Stall _stall = new();
    private (ulong Id, ulong Term) _leader;
    private ulong _processId;
    private TimeSpan? _contactAt;
    private TimeSpan _since;
    private TimeSpan _lostAt;
    private bool _stays;

    public MemberLag Add(LagSample sample)
    {
        // Without contact the member is dead or cut off, which other findings say.
        if (sample.ContactAt is not { } contactAt || sample.At - contactAt > MaxSilence)
        {
            Restart(sample.At);
            _contactAt = sample.At;
            return sample.Lag;
        }

        NoteFreshStart(sample, contactAt);
        _stall.Add(sample);
        var standing = Standing.Of(sample);
        while (_recent.TryPeek(out Standing old) && sample.At - old.At > Patience)
        {
            _recent.Dequeue();
        }

        // Appends arrive in batches, so the lag of a member that gains also grows in between. But it never reaches a new peak.
        if (!_stall.IsSnapshotMoving && !_recent.Any(standing.IsBetterThan))
        {
            _lostAt = sample.At;
            _stays |= contactAt - _since >= Patience && sample.Lag.Age >= MemberLag.Far;
        }

        _stays &= sample.At - _lostAt < Patience;
        _recent.Enqueue(standing);
        return sample.Lag with { Stays = _stays, AreLargeMessagesStuck = _stays && _stall.AreLargeMessagesStuck };
    }

    /// <summary>A member gets the whole <see cref="Patience"/> after each obstacle that is not its link.</summary>
    private void NoteFreshStart(LagSample sample, TimeSpan contactAt)
    {
        ulong processId = sample.Member?.ProcessId ?? _processId;
        (ulong, ulong) leader = (sample.Leader.MemberId, sample.Leader.Raft.Term);
        if (_contactAt is null)
        {
            // The course begins a moment after the commit of the first missing entry, unless this node could not look meanwhile.
            Restart(sample.Lag.Age < MemberLag.Far ? sample.At - sample.Lag.Age : sample.At);
        }
        else if (contactAt - _contactAt > MaxSilence || (processId != _processId && _processId != 0))
        {
            Restart(sample.At);
        }
        else if (leader != _leader)
        {
            // The member still stays behind until it is seen to gain, but the new leader has another path to it.
            (_since, _lostAt, _stall) = (sample.At, sample.At, new Stall());
            _recent.Clear();
        }
        else if (LagChecks.HasNamedDisk(sample.Member))
        {
            _since = sample.At;
        }

        (_contactAt, _processId, _leader) = (contactAt, processId, leader);
    }

    private void Restart(TimeSpan since)
    {
        (_since, _stays, _stall) = (since, false, new Stall());
        _recent.Clear();
    }

    /// <param name="MissingBytes">Only its changes mean something. Null unless both members report the bytes of their WALs.</param>
    private readonly record struct Standing(TimeSpan At, ulong Index, ulong MissingEntries, long? MissingBytes)
    {
        public static Standing Of(LagSample sample) => new(
            sample.At, sample.Index, sample.Lag.Entries, sample.Leader.Storage.Wal?.WrittenBytes - sample.Member?.Storage.Wal?.WrittenBytes);

        /// <summary>A member that works through large entries gains bytes, while many small new entries add to their number.</summary>
        public bool IsBetterThan(Standing earlier) =>
            Index > earlier.Index && (MissingEntries < earlier.MissingEntries || MissingBytes < earlier.MissingBytes);
    }

    /// <summary>What was seen since the last entry or byte of a snapshot has reached the member.</summary>
    private sealed class Stall
    {
        /// <summary>The first connection was open before the stall, and may have had another fault. The second got stuck too.</summary>
        private const int MinConnections = 3;

        /// <summary>A snapshot advances in steps of a MiB or more.</summary>
        private static readonly TimeSpan SnapshotPatience = TimeSpan.FromSeconds(20);

        private ulong _index;
        private TimeSpan? _connectedAfter;
        private int _connections;
        private int? _transfer;
        private long _mostSentBytes;
        private TimeSpan _transferMovedAt;
        private bool _isTransferStuck;

        public bool IsSnapshotMoving { get; private set; }

        /// <summary>
        /// Each new connection proves that the small messages of a handshake pass both ways. It breaks because its pings wait behind an
        /// append. A snapshot has a connection of its own, so the pings pass while it is stuck.
        /// </summary>
        public bool AreLargeMessagesStuck => _connections >= MinConnections || _isTransferStuck;

        public void Add(LagSample sample)
        {
            if (sample.Index > _index)
            {
                _index = sample.Index;
                Moved();
            }

            if (sample.Link is { IsConnected: true } link && link.Since - sample.Leader.StartedAt != _connectedAfter)
            {
                // Both times of a report are shifted by its delay, so only their difference identifies a connection.
                _connectedAfter = link.Since - sample.Leader.StartedAt;
                _connections++;
            }

            IsSnapshotMoving = sample is { Progress: { State: "snapshot" } progress, Link: { } carrier } && Follow(progress, carrier, sample.At);
        }

        private bool Follow(ProgressView progress, LinkView link, TimeSpan at)
        {
            // After a stuck transfer, the next one must get further. Its first bytes only fill the buffer of the socket again.
            if (_transfer != link.SnapshotsInARow && !_isTransferStuck)
            {
                (_transfer, _mostSentBytes, _transferMovedAt) = (link.SnapshotsInARow, progress.SnapshotBytesSent, at);
            }

            // The receiver may need long to install. But a small snapshot counts as sent at once, also if none of it arrives.
            bool isInstalling = progress.SnapshotBytes > 0 && progress.SnapshotBytesSent == progress.SnapshotBytes && link.SnapshotFailure.Length == 0;
            if (progress.SnapshotBytesSent > _mostSentBytes || isInstalling)
            {
                (_mostSentBytes, _transferMovedAt) = (progress.SnapshotBytesSent, at);
                Moved();
            }

            // A snapshot has no size until the leader has opened it.
            bool hasStopped = at - _transferMovedAt >= SnapshotPatience;
            _isTransferStuck |= hasStopped && progress.SnapshotBytes > 0;
            return !hasStopped && !AreLargeMessagesStuck;
        }

        private void Moved() => (_connectedAfter, _connections, _isTransferStuck) = (null, 0, false);
    }
}

/// <summary>What one report of the leader says about a member that is behind.</summary>
/// <param name="At">The time of the report, by a clock that is never set.</param>
/// <param name="Index">The member is known to have the entries up to this one.</param>
/// <param name="Link">From the leader to the member.</param>
/// <param name="Member">Null unless the member has reported lately. A report may be too large for its link.</param>
internal sealed record LagSample(
    TimeSpan At, ulong Index, MemberLag Lag, MemberView Leader, ProgressView? Progress, LinkView? Link, MemberView? Member)
{
    /// <summary>When the leader last heard from the member while both had their connections; null if it never did, or the member has stopped.</summary>
    public TimeSpan? ContactAt
    {
        get
        {
            if (Link is not { LastHeard: { } heardAt, IsPortClosed: false })
            {
                return null;
            }

            LinkView? back = Member?.Links.FirstOrDefault(link => link.MemberId == Leader.MemberId);
            DateTimeOffset[] ends = [Leader.ObservedAt, heardAt, EndOf(Link), EndOf(back)];
            return At - (Leader.ObservedAt - ends.Min());
        }
    }

    private static DateTimeOffset EndOf(LinkView? link) => link is { IsConnected: false } ? link.Since : DateTimeOffset.MaxValue;
}
