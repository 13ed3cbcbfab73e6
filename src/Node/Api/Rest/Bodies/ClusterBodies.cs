using System.Text.Json;
using System.Text.Json.Serialization;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record FindingListBody(
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Member,
    [property: JsonPropertyName("cluster_id")] string ClusterId,
    [property: JsonPropertyName("continuous_backup")] string? ContinuousBackup,
    IEnumerable<FindingBody> Findings,
    IEnumerable<CheckBody> Checks);

/// <param name="Result">good, bad or unknown.</param>
internal sealed record CheckBody(string Name, string Result, string Fact, [property: JsonPropertyName("age_seconds")] long? AgeSeconds);

internal sealed record FindingBody(
    string Level,
    string Topic,
    string Title,
    string Cause,
    [property: JsonPropertyName("next_step")] string NextStep,
    string? Command,
    string Code,
    string Subject);

internal sealed record SlowRequestListBody(
    IEnumerable<SlowRequestBody> Requests, [property: JsonPropertyName("missing_members")] IEnumerable<string> MissingMembers);

internal sealed record SlowRequestBody(
    DateTime Time, string Member, string Kind, double Ms, string Cause, string? Error, IEnumerable<RequestStepBody> Steps);

internal sealed record RequestStepBody(string Step, [property: JsonPropertyName("start_ms")] double StartMs, double Ms);

internal readonly struct FollowStatusBody(FollowStatus status)
{
    public string Phase => JsonNamingPolicy.KebabCaseLower.ConvertName(status.Phase.ToString());

    public string Source => status.Source;

    public long Revision => status.Revision;

    public long SourceRevision => status.SourceRevision;

    public long Lag => status.Lag;

    public DateTimeOffset? SourceSeenAt => status.SourceSeenAt;

    public double? CopiedShare => status.CopiedShare;

    public double SourceWritesPerSecond => status.SourceWritesPerSecond;

    public HistoryComparisonBody? LastComparison => status.LastComparison is { } comparison ? new(comparison) : null;

    public string? Problem => status.Problem;

    public bool OtherHistory => status.HasOtherHistory;
}

internal readonly struct HistoryComparisonBody(HistoryComparison comparison)
{
    public bool Equal => comparison.AreEqual;

    public long Revision => comparison.Revision;

    public long SourceHash => comparison.SourceHash;

    public long OwnHash => comparison.OwnHash;

    public DateTimeOffset At => comparison.At;
}

internal readonly struct TakeOverStepBody(TakeOverStep step)
{
    public string Step => step.Name;

    public string State => JsonNamingPolicy.KebabCaseLower.ConvertName(step.State.ToString());

    public string Detail => step.Detail;
}
