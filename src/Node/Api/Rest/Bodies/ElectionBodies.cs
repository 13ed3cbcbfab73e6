namespace WebEtcd.Node.Api.Rest.Bodies;

/// <param name="Member">The member that answers; null while it joins.</param>
/// <param name="Quorum">Whether that member reaches a quorum.</param>
internal sealed record ClusterBody(
    string ClusterId,
    string ClusterName,
    string? Member,
    string Health,
    string Summary,
    bool Quorum,
    string? Leader,
    long Term,
    IEnumerable<ClusterMemberBody> Members,
    IEnumerable<ClusterLinkBody> Links);

/// <param name="Lag">Entries of the leader's log that the member has not stored; null if unknown.</param>
/// <param name="LastSeen">Only for a member that does not answer.</param>
/// <param name="Process">A random ID of the process that answers as this member; null if none does.</param>
internal sealed record ClusterMemberBody(
    string Name,
    string Id,
    string Role,
    bool Learner,
    long? Term,
    long? Lag,
    DateTime? LastSeen,
    IEnumerable<string> ClientUrls,
    IEnumerable<string> PeerUrls,
    string? Process,
    SecretFileBody? SecretFile);

/// <summary>Only for root, and only for a member that answers and reports it.</summary>
/// <param name="InUse">The certificates of users that have open connections.</param>
internal sealed record SecretFileBody(int Withdrawals, IEnumerable<CertificateUseBody> InUse, int InUseLeftOut);

internal sealed record CertificateUseBody(string Serial, string User, int Generation, int Connections);

internal sealed record ClusterLinkBody(IEnumerable<string> Members, string State, string? Detail);

internal sealed record ElectionListBody(IEnumerable<ElectionBody> Elections);

/// <param name="Leader">Null while the election is open.</param>
/// <param name="Votes">The members that voted for the leader, with the leader itself.</param>
internal sealed record ElectionBody(
    long Term,
    DateTime Time,
    string? Leader,
    string? PreviousLeader,
    string Cause,
    string? Detail,
    double? WithoutLeaderMs,
    IEnumerable<string> Voters,
    IEnumerable<string> Votes,
    IEnumerable<VoteRoundBody> Rounds);

internal sealed record VoteRoundBody(string Candidate, long Term, bool PreVote, string Outcome, IEnumerable<VoteAnswerBody> Answers);

internal sealed record VoteAnswerBody(string Member, string Answer, string? Detail);
