namespace WebEtcd.Shared.Observation;

/// <summary>How far a member is behind the leader, as the serving node has measured it over time.</summary>
/// <param name="Entries">The committed entries that the member has not confirmed.</param>
/// <param name="Age">The oldest of these entries was committed at least this long ago.</param>
public sealed record MemberLag(ulong Entries, TimeSpan Age)
{
    /// <summary>A member that is this far behind delays its reads, and would delay writes if the quorum needed it.</summary>
    public static readonly TimeSpan Far = TimeSpan.FromSeconds(3);

    /// <summary>True if the leader is in contact with the member, and the member does not catch up.</summary>
    public bool Stays { get; init; }

    /// <summary>True if small messages were seen to pass, while entries or a snapshot got stuck.</summary>
    public bool AreLargeMessagesStuck { get; init; }

    /// <summary>True if the serving node did not see that commit, because it has just started or had no reports. The lag may be much older.</summary>
    public bool MayBeOlder { get; init; }

    /// <summary>Whether the member is known to be far behind.</summary>
    public bool IsFar => Stays || Age >= Far;
}
