using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Protocol;

/// <summary>
/// Decides which processes may connect. Accepts members that are not in the member list, because the entry that adds them may not have arrived yet. Rejects
/// removed members, and those of a release that is too old.
/// </summary>
internal sealed class HelloValidator(PeerIdentity self, IPeerHandler handler, string release)
{
    public HelloCode Validate(PeerHello hello)
    {
        if (hello.Version != PeerProtocol.Version)
        {
            return HelloCode.UnknownVersion;
        }

        if (hello.From == 0)
        {
            // A process that is joining the cluster. It may only request the list of members, or ask to join.
            return hello is { Channel: ChannelKind.Call, ClusterId: 0, To: 0 } ? HelloCode.Ok : HelloCode.NotThisMember;
        }

        if (hello.ClusterId != self.ClusterId)
        {
            return HelloCode.ClusterIdMismatch;
        }

        if (hello.To != self.MemberId || hello.From == self.MemberId)
        {
            return HelloCode.NotThisMember;
        }

        if (handler.IsRemoved(hello.From))
        {
            return handler.IsForcedOut(hello.From) ? HelloCode.ForcedOut : HelloCode.Removed;
        }

        if (MemberReleases.IsTooOld(hello.Software, release))
        {
            return HelloCode.ReleaseTooOld;
        }

        return handler.Admit(hello.From, hello.Directory) ? HelloCode.Ok : HelloCode.OtherDirectory;
    }

    /// <summary>
    /// Reports to this member's node that a peer has rejected it. Only called for connections for raft messages, because those are dialed continuously.
    /// </summary>
    public static void Report(HelloAnswer answer, IPeerHandler handler)
    {
        switch (answer.Code)
        {
            case HelloCode.Removed:
                handler.RemovedFromCluster(answer.MemberId);
                break;
            case HelloCode.OtherDirectory:
                handler.DirectoryRejected(answer.MemberId, answer.Copy);
                break;
        }
    }

    /// <summary>Returns null unless the answer shows a running member of another cluster.</summary>
    public static PeerRefusal? RefusalOf(HelloAnswer answer) => answer is { Code: HelloCode.ForcedOut } or { Code: HelloCode.ClusterIdMismatch, ClusterId: not 0 }
        ? new PeerRefusal(answer.ClusterId, IsForced: answer.Code == HelloCode.ForcedOut)
        : null;

    /// <summary>Describes to the rejected member why a peer rejected it. "It" is the peer.</summary>
    public static string Explain(HelloAnswer answer, PeerHello hello) => answer.Code switch
    {
        HelloCode.ClusterIdMismatch when answer.ClusterId == 0 => "the process at its address waits to join",
        HelloCode.ClusterIdMismatch => ExplainOtherCluster(hello.ClusterId, hello.Restore, answer.ClusterId, answer.Restore),
        HelloCode.NotThisMember => $"it is member {answer.MemberId:x}, not {hello.To:x}",
        HelloCode.Removed => $"this member, {hello.From:x}, was removed from the cluster",
        HelloCode.ForcedOut => "it was started with --force-new-cluster, and continues without this member",
        HelloCode.OtherDirectory => $"this member, {hello.From:x}, had another data directory before",
        HelloCode.UnknownVersion => $"it ({answer.Software}) uses protocol version {answer.Version}, this member {hello.Version}",
        HelloCode.ReleaseTooOld => $"it runs release {answer.Software}, for which {hello.Software} is too old. Start this member with that release",
        _ => $"it sent the unknown answer {(byte)answer.Code}",
    };

    /// <summary>Describes to the rejecting member why it rejected a peer. "It" is the peer.</summary>
    public string Explain(HelloCode code, PeerHello hello) => code switch
    {
        HelloCode.ClusterIdMismatch => ExplainOtherCluster(self.ClusterId, handler.Restore, hello.ClusterId, hello.Restore),
        HelloCode.NotThisMember => $"it looks for member {hello.To:x}, this is {self.MemberId:x}",
        HelloCode.Removed => "it was removed from the cluster",
        HelloCode.ForcedOut => "this member has removed it with --force-new-cluster, and it still runs with its old data",
        HelloCode.OtherDirectory => "it had another data directory before",
        HelloCode.UnknownVersion => $"it ({hello.Software}) uses protocol version {hello.Version}, this member {PeerProtocol.Version}",
        HelloCode.ReleaseTooOld => $"{MemberReleases.Explain(hello.Software, release)}. {MemberReleases.Step}",
        _ => code.ToString(),
    };

    private static string ExplainOtherCluster(ulong ownId, string ownRestore, ulong peerId, string peerRestore)
    {
        string ids = $"it belongs to cluster {peerId:x}, this member to {ownId:x}";
        return RestoreMismatch.Applies(ownRestore, peerRestore)
            ? $"{ids}. {RestoreMismatch.CauseOf(ownRestore, peerRestore)} {RestoreMismatch.RemedyOf(ownRestore, peerRestore).TrimEnd('.')}"
            : ids;
    }
}
