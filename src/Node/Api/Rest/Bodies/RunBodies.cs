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
internal sealed record RunResultBody(bool DryRun, long Revision, int Written, int Skipped, IEnumerable<RestoredKeyBody> Keys);
