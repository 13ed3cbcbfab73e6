namespace WebEtcd.Shared.Findings;

/// <summary>Identifies the finding about a lost quorum, for those who know more than the node that made it.</summary>
public static class QuorumFinding
{
    public const string Title = "No quorum: writes wait";
}
