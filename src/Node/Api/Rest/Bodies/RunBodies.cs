using System.Text.Json;
using WebEtcd.Logic.Runs;

namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record RunListBody(IEnumerable<RunBody> Runs);

internal readonly struct RunBody(UnfinishedRun run)
{
    public string Id => run.Record.Mark;

    /// <summary>"running" or "unfinished".</summary>
    public string State => run.IsRunning ? "running" : "unfinished";

    public int Written => run.Record.Done;

    public int Total => run.Record.Total;

    public string Description => run.Description;

    public string? User => run.Record.User is { Length: > 0 } user ? user : null;

    /// <summary>The time of the last step.</summary>
    public DateTime Time => DateTimeOffset.FromUnixTimeMilliseconds(run.Record.TimeMs).UtcDateTime;

    /// <summary>The run is finished by sending its file or backup again.</summary>
    public bool NeedsFile => run.NeedsFile;
}

/// <param name="Revision">The revision that the keys were read at.</param>
/// <param name="Keys">The keys that are not yet as they should be.</param>
internal sealed record RunResultBody(bool DryRun, long Revision, int Written, int Skipped, IEnumerable<RestoredKeyBody> Keys)
    : RunAnswerBody
{
    /// <summary>The number of listed keys that the plan leaves alone, such as those with the action changedSince.</summary>
    public int Left { get; init; }
}

/// <summary>What every answer to a run or to its dry run has.</summary>
internal abstract record RunAnswerBody
{
    private (long First, long Last) _revisions;

    /// <summary>The first revision that the call has written; null if it has written nothing.</summary>
    public long? FirstRevision => _revisions.First > 0 ? _revisions.First : null;

    /// <summary>The last revision that the call has written; null if it has written nothing.</summary>
    public long? LastRevision => _revisions.Last > 0 ? _revisions.Last : null;

    /// <summary>Only in a dry run that exceeds a limit of one step.</summary>
    public RunStepsBody? Steps { get; private set; }

    /// <summary>Only in a dry run: the folders that it would change.</summary>
    public IEnumerable<RunFolderBody>? Folders { get; private set; }

    /// <summary>True if the run does not cover all keys that the call has named; otherwise null.</summary>
    public bool? Partial { get; init; }

    /// <summary>What the run leaves out, for people; null if there is nothing to say.</summary>
    public string? Hint { get; init; }

    /// <summary>Returns a copy of an answer with these members.</summary>
    public static T Complete<T>(T answer, (long First, long Last) revisions, StepForecast? steps = null, BulkPlan? dryPlan = null)
        where T : RunAnswerBody => answer with
        {
            _revisions = revisions,
            Steps = RunStepsBody.Of(steps),
            Folders = dryPlan is null ? null : RunFolderBody.Of(dryPlan),
        };
}

internal readonly struct RunFolderBody(byte[] folder, string action, int count)
{
    public Utf8Text? Folder => Utf8Text.Of(folder);

    public byte[]? Folder64 => Utf8Text.Otherwise(folder);

    /// <summary>"write" or "delete".</summary>
    public string Action => action;

    public int Count => count;

    public static IEnumerable<RunFolderBody> Of(BulkPlan plan) =>
        Of(FolderCounts.WrittenBy(plan), "write").Concat(Of(FolderCounts.DeletedBy(plan), "delete"));

    private static IEnumerable<RunFolderBody> Of(FolderCounts? counts, string verb) =>
        counts?.Parts.Select(part => new RunFolderBody(part.Folder, verb, part.Keys)) ?? [];
}

/// <param name="Reason">"request", "rate", "events" or "otherCluster".</param>
internal sealed record RunStepsBody(int Count, string Reason, string Detail)
{
    public static RunStepsBody? Of(StepForecast? forecast) => forecast is { Detail: { } detail }
        ? new RunStepsBody(forecast.Count, JsonNamingPolicy.CamelCase.ConvertName(forecast.Limit.ToString()), detail)
        : null;
}
