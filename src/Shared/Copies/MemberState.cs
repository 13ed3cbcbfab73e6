using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>What the owner of a copy knows of itself and its cluster.</summary>
/// <param name="Members">The members by this copy's own history.</param>
public sealed record MemberState(ulong ClusterId, ulong MemberId, IReadOnlyList<KnownMember> Members)
{
    /// <summary>The state of a backup.</summary>
    public static MemberState None { get; } = new(0, 0, []);

    /// <summary>How long a quorum may take to confirm a leader. It is well below the time that doctor waits for an answer.</summary>
    public static TimeSpan ConfirmationTime { get; } = TimeSpan.FromSeconds(4);

    /// <summary>The leader that a quorum has just confirmed. 0 without one, and for a data directory.</summary>
    public ulong LeaderId { get; init; }

    /// <summary>A leader that the member names, but that no quorum has confirmed. Its cluster may be lost, or only slow.</summary>
    public ulong UnconfirmedLeaderId { get; init; }

    public bool HasUnconfirmedLeader => UnconfirmedLeaderId != 0;

    /// <summary>Whether the member has stopped serving because it has another history.</summary>
    public bool HasStopped { get; init; }

    /// <summary>The members that a CORRUPT alarm names, without the <see cref="Fence"/>. The ID 0 stands for all members.</summary>
    public IReadOnlyList<ulong> Alarms { get; init; } = [];

    /// <summary>Whether the member runs with --join; null if unknown.</summary>
    public bool? Joins { get; init; }

    /// <summary>Whether the member's last start had --force-new-cluster, so that its next start ignores that flag.</summary>
    public bool HasForceFlag { get; init; }

    /// <summary>Whether the data has the committed removal of its own member. No start with it forms a cluster again.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>What this data was restored from, as long as its log has no entry of a leader. Otherwise null, also if that is unknown.</summary>
    public RestoreSource? RestoredFrom { get; init; }

    /// <summary>Entries that the running member has only in memory. A restart may lose them.</summary>
    public ulong UnsyncedEntries { get; init; }

    /// <summary>The damage that a pass has found in this copy, without a full stop; null if none is known.</summary>
    public string? Damage { get; init; }

    /// <summary>Whether the WAL of a stopped member is cut or missing, so that only --force-new-cluster starts it.</summary>
    public bool HasLostLog { get; init; }

    /// <inheritdoc cref="KnownMember.LogDirectory"/>
    public string? LogDirectory { get; init; }

    /// <summary>The --initial-advertise-peer-urls of the running member. Empty if they are unknown, or only a default.</summary>
    public IReadOnlyList<string> AdvertisedPeerUrls { get; init; } = [];

    /// <summary><see cref="Members"/> as the data has them, before <see cref="MisplacedData"/> and <see cref="MemberNames"/> adapt them.</summary>
    public IReadOnlyList<KnownMember> RecordedMembers { get => field ?? Members; init; }

    /// <summary>Whether the data is that of a cluster at other addresses, so that <see cref="Members"/> has only its own member.</summary>
    public bool IsMisplaced { get; init; }

    public KnownMember? Own => Members.FirstOrDefault(member => member.Id == MemberId);

    public KnownMember? RecordedOwn => RecordedMembers.FirstOrDefault(member => member.Id == MemberId);

    /// <summary>Whether the member advertises only peer URLs that cannot be other spellings of those in its data.</summary>
    public bool HasNewPeerUrls => AdvertisedPeerUrls.Count > 0
        && RecordedOwn?.PeerUrls.Any(recorded => AdvertisedPeerUrls.Any(url => PeerUrlSpelling.MayBeSame(recorded, url))) == false;

    public bool HasRecordedPeerUrls => RecordedOwn?.PeerUrls.Intersect(AdvertisedPeerUrls).Any() == true;

    public MemberState WithMembers(IEnumerable<KnownMember> members) => this with { Members = [.. members], RecordedMembers = RecordedMembers };

    public MemberState WithoutConfirmation() => this with { LeaderId = 0, UnconfirmedLeaderId = LeaderId };
}
