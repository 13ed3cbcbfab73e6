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

internal sealed record RunResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described("The revision at which the keys were read, before any write.")] long Revision,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The keys that are not yet as they should be.")] IEnumerable<RunKeyBody> Keys)
    : RunAnswerBody
{
    [Described("The number of listed keys that the plan leaves alone, such as those with the action changedSince.")]
    public int Left { get; init; }
}

/// <summary>What every answer to a run or to its dry run has.</summary>
internal abstract record RunAnswerBody
{
    private (long First, long Last) _revisions;

    [Described("The ID of the bulk operation, for its undo; absent if nothing was written.")]
    public string? Run { get; private set; }

    [Described("The first revision that the request has written; absent if it has written nothing.")]
    public long? FirstRevision => _revisions.First > 0 ? _revisions.First : null;

    [Described("The last revision that the request has written; absent if it has written nothing.")]
    public long? LastRevision => _revisions.Last > 0 ? _revisions.Last : null;

    [Described("In a dry run that does not fit into one transaction, the steps that it would take.")]
    public RunStepsBody? Steps { get; private set; }

    [Described("In a dry run that a folder's size limit would refuse, the reason, for people.")]
    public string? FolderFull { get; private set; }

    [Described("In the dry run of a prune or of a restore from the history, true if another operation is still writing the folder.")]
    public bool? FolderBusy { get; init; }

    [Described("In a dry run, the folders that it would change.")]
    public IEnumerable<RunFolderBody>? Folders { get; private set; }

    [Described("True if a key does not end as the request has asked, or could not be read; otherwise absent.")]
    public bool? Partial { get; init; }

    [Described("What the operation leaves out, for people.")]
    public string? Hint { get; init; }

    /// <summary>Returns a copy of the answer to a run, with what it has written.</summary>
    public static T OfRun<T>(T answer, BulkRunner run)
        where T : RunAnswerBody => answer with { _revisions = run.Revisions, Run = run.Progress.Done > 0 ? run.Mark?.ToString() : null };

    /// <summary>Returns a copy of the answer to a dry run, with what it would write.</summary>
    public static T OfDryRun<T>(T answer, BulkPlan plan, StepForecast steps)
        where T : RunAnswerBody => answer with { Steps = RunStepsBody.Of(steps), FolderFull = steps.FullFolder, Folders = RunFolderBody.Of(plan) };
}

internal enum FolderAction
{
    Write,
    Delete,
}

internal readonly struct RunFolderBody(byte[] folder, FolderAction action, int count)
{
    [Described("The folder, if it is valid UTF-8.")]
    public Utf8Text? Folder => Utf8Text.Of(folder);

    [Described("The folder in base64, if it is not valid UTF-8.")]
    public byte[]? Folder64 => Utf8Text.Otherwise(folder);

    [Described("What happens to the counted keys.")]
    public FolderAction Action => action;

    [Described("The number of keys.")]
    public int Count => count;

    public static IEnumerable<RunFolderBody> Of(BulkPlan plan) =>
        Of(FolderCounts.WrittenBy(plan), FolderAction.Write).Concat(Of(FolderCounts.DeletedBy(plan), FolderAction.Delete));

    private static IEnumerable<RunFolderBody> Of(FolderCounts? counts, FolderAction verb) =>
        counts?.Parts.Select(part => new RunFolderBody(part.Folder, verb, part.Keys)) ?? [];
}

internal sealed record RunStepsBody(
    [property: Described("The number of transactions.")] int Count,
    [property: Described("The first limit that the whole operation exceeds; none if it takes one step.")] StepLimit Reason,
    [property: Described("The reason, for people.")] string Detail)
{
    public static RunStepsBody? Of(StepForecast? forecast) => forecast is { Detail: { } detail }
        ? new RunStepsBody(forecast.Count, forecast.Limit, detail)
        : null;
}
