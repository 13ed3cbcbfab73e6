using Google.Protobuf;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Gives the REST API the export and the import of the page Keys. It reads and writes with the rights of the caller.</summary>
internal sealed class FolderTransfer(IKeyValueService keys, RunService runs, FileConversions conversions)
{
    /// <summary>Limits of a dry run. Later keys are listed without their difference.</summary>
    private const int MaxComparedBytes = 64 * 1024 * 1024;
    private const int MaxDiffCharacters = 2 * 1024 * 1024;

    /// <param name="folder">Empty for all keys.</param>
    /// <param name="revision">0 for the current revision.</param>
    /// <exception cref="InvalidDataException">The keys do not fit into a file of this format.</exception>
    public async Task<ExportedFile> ExportAsync(byte[] folder, KeyFileFormat format, bool isRelative, long revision, CallContext call)
    {
        KeyExport export = await KeyExport.ReadAsync(keys, new KeyScope(folder, [], revision, [(folder, true)]), conversions.MostBytes, call);
        byte[] content = await conversions.Ledger.Threads.RunLongAsync(
            () => export.Write(format, isRelative, conversions.MostTextBytes), call.Cancellation);
        return new ExportedFile(KeyFiles.NameOf(format, folder), content, export.Values.Count, export.Revision);
    }

    /// <summary>Compares a file with the store, and writes nothing.</summary>
    /// <param name="fileName">Its ending names the format; without one, the format is detected.</param>
    /// <exception cref="InvalidDataException">The file cannot be read.</exception>
    public async Task<(BulkPlan Plan, KeyFile File)> PlanImportAsync(
        string fileName, byte[] content, byte[] folder, ImportOptions options, CallContext call)
    {
        ArgumentNullException.ThrowIfNull(options);
        KeyFile file = await conversions.ParseAsync(fileName, content, call);
        FolderChange target = options.From is { } from ? new FolderChange(from, folder) : FolderChange.Of(file, folder);
        BulkPlanner planner = new(keys, await runs.RulesAsync(call));
        BulkPlan plan = options.Prunes ? await planner.PruneAsync(file, target, call) : await planner.ImportAsync(file, target, options.Overwrites, call);
        return (await new SyntaxMarks(keys, conversions.Ledger) { MarksNewKeys = options.IsDryRun }.AddToAsync(plan, call), file);
    }

    /// <summary>Describes the plan of an import, or another plan with new values.</summary>
    public async Task<FolderImport> PrepareAsync(BulkPlan plan, ImportOptions options, CallContext call) =>
        new(runs, plan, await DescribeAsync(plan, options, call), options.IsDryRun);

    private async Task<List<ImportedKey>> DescribeAsync(BulkPlan plan, ImportOptions options, CallContext call)
    {
        // The output of scripts often ends up in logs.
        PairMask hide = (key, before, after) => HiddenPair.Of(key, before, after, isReplacement: plan.Kind == RunKind.Replace);
        ValueHistory history = new(keys, conversions.Ledger, options.ShowsSecrets ? null : hide);
        List<ImportedKey> described = [];
        long comparedBytes = 0;
        long characters = 0;
        foreach (PlannedKey key in plan.Keys.Where(key => key.Change != PlannedChange.Unchanged))
        {
            string[]? diff = null;
            if (options.IsDryRun && key.Change != PlannedChange.Leased && comparedBytes < MaxComparedBytes && characters < MaxDiffCharacters)
            {
                ByteString? current = key.ModRevision == 0 ? null : await history.ReadAsync(key.Key, plan.Revision, call);

                diff = [.. (await history.CompareAsync(key.Key, current, key.Value, call)).Lines.Select(TextOf)];
                comparedBytes += (current?.Length ?? 0) + key.ValueBytes;
                characters += diff.Sum(line => line.Length);
            }

            described.Add(new ImportedKey(key.Key, PlanWords.RestAction(key.Change), diff)
            {
                Breaks = key.Breaks,
                IsUnchecked = key.IsUnchecked,
                LooksInvalid = key.LooksInvalid,
            });
        }

        return described;
    }

    private static string TextOf(DiffLine line) =>
        line.Kind switch { DiffKind.Removed => "-", DiffKind.Added => "+", DiffKind.Skipped => "@ ", _ => " " } + line.Text;
}

/// <summary>An import that has been compared with the store.</summary>
internal sealed class FolderImport
{
    private readonly RunService _runs;
    private readonly BulkPlan _plan;
    private readonly List<ImportedKey> _differences;
    private readonly bool _isDryRun;

    public FolderImport(RunService runs, BulkPlan plan, List<ImportedKey> differences, bool isDryRun)
    {
        _runs = runs;
        _plan = plan;
        _differences = differences;
        _isDryRun = isDryRun;
    }

    public BulkPlan Plan => _plan;

    /// <summary>The memory of names, values and differences.</summary>
    public long Bytes =>
        _plan.Keys.Sum(key => (long)key.Key.Length + key.ValueBytes) + _differences.Sum(key => key.Diff?.Sum(line => 2L * line.Length) ?? 0);

    /// <summary>Writes the keys, unless this is a dry run.</summary>
    public async Task<ImportResult> RunAsync(CallContext call)
    {
        ArgumentNullException.ThrowIfNull(call);
        ImportResult result = new(_plan.Revision, 0, 0, _plan.Count(PlannedChange.Unchanged), _differences);
        if (_isDryRun)
        {
            return result with { Steps = _runs.Forecast(_plan), DryPlan = _plan };
        }

        BulkRunner runner = await _runs.RunAsync(_plan, call);

        // The runner reports the arrays of the plan.
        HashSet<byte[]> skipped = [.. runner.SkippedKeys];
        return result with
        {
            Written = runner.Progress.Done,
            Skipped = runner.Progress.Skipped,
            Keys = [.. _differences.Select(key => skipped.Contains(key.Key) ? key with { Action = "skipped" } : key)],
            Runner = runner,
        };
    }
}

public sealed record ExportedFile(string Name, ReadOnlyMemory<byte> Content, int KeyCount, long Revision);

/// <param name="Overwrites">Replace existing keys that have other values.</param>
/// <param name="ShowsSecrets">Show secrets in the differences of a dry run.</param>
/// <param name="From">The folder in the file that the folder of the import replaces; null for the default of <see cref="FolderChange.Of"/>.</param>
public sealed record ImportOptions(bool IsDryRun, bool Overwrites, bool ShowsSecrets, byte[]? From = null)
{
    /// <summary>Delete the keys of the folder that the file lacks.</summary>
    public bool Prunes { get; init; }
}

/// <param name="Keys">The keys of the file that differ from the store.</param>
internal sealed record ImportResult(long Revision, int Written, int Skipped, int Unchanged, IReadOnlyList<ImportedKey> Keys)
{
    /// <summary>The run, which has ended; null for a dry run.</summary>
    public BulkRunner? Runner { get; init; }

    /// <summary>Null outside a dry run.</summary>
    public StepForecast? Steps { get; init; }

    /// <summary>Null outside a dry run.</summary>
    public BulkPlan? DryPlan { get; init; }

    /// <inheritdoc cref="BulkRunner.Revisions"/>
    public (long First, long Last) Revisions => Runner?.Revisions ?? default;
}

/// <param name="Diff">The lines of the difference, each after its sign; null outside a dry run, and beyond its limits.</param>
public sealed record ImportedKey(byte[] Key, string Action, IReadOnlyList<string>? Diff)
{
    /// <inheritdoc cref="PlannedKey.Breaks"/>
    public ValueFormat? Breaks { get; init; }

    /// <inheritdoc cref="PlannedKey.IsUnchecked"/>
    public bool IsUnchecked { get; init; }

    /// <inheritdoc cref="PlannedKey.LooksInvalid"/>
    public ValueFormat? LooksInvalid { get; init; }
}
