using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Findings;

/// <summary>One thing that was checked, or could not be checked.</summary>
/// <param name="Name">Identifies the check for programs.</param>
/// <param name="Fact">What was seen, or why nothing was; without a full stop.</param>
/// <param name="Age">How old the observation is. Each good result has one.</param>
public sealed record Check(string Name, CheckResult Result, string Fact, TimeSpan? Age = null)
{
    /// <summary>The usual age of reports. Showing it would make a page flicker.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(3);

    public string Sentence =>
        Age is not { } age ? $"{Fact}." : age < Moment ? $"{Fact}, just now." : $"{Fact}, {Units.AgeInSentence(age)} ago.";

    public string ResultWord => WordOf(Result);

    public static string WordOf(CheckResult result) => result switch
    {
        CheckResult.Good => "good",
        CheckResult.Bad => "bad",
        _ => "not known",
    };
}

/// <summary>The checks of <see cref="ClusterChecks"/>. Programs match these names, so they never change.</summary>
public static class CheckNames
{
    public const string Members = "members";
    public const string Leader = "leader";
    public const string Connections = "connections";
    public const string MemberLists = "member-lists";
    public const string Clocks = "clocks";
    public const string Hashes = "hashes";
    public const string Alarms = "alarms";
    public const string Writes = "writes";
    public const string Space = "space";
    public const string Files = "files";
    public const string Notifications = "notifications";
    public const string Backups = "backups";
}

/// <summary>Higher is worse.</summary>
public enum CheckResult
{
    Good,
    Unknown,
    Bad,
}
