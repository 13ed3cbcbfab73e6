using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;

namespace WebEtcd.Shared.Values;

/// <summary>
/// The runs that have begun and not ended. Each transaction of a run changes the table in the same entry, so the counts are exact after any crash.
/// Old checkpoints lack the table, so no key, hash or backup may depend on it. One thread may change it while others read.
/// </summary>
public sealed class RunTable
{
    // Beyond these limits, the oldest runs are forgotten.
    private const int MaxRuns = 64;
    private const int MaxBytes = 2 << 20;

    private volatile RunRecord[] _runs = [];

    /// <summary>The runs, the one with the oldest step first. They must not be changed.</summary>
    public IReadOnlyList<RunRecord> All => _runs;

    /// <summary>Each key of a run is a nested transaction, which succeeds if the key is written.</summary>
    public static int CountWritten(TxnResponse response)
    {
        ArgumentNullException.ThrowIfNull(response);
        return response.Responses.Sum(static result => result.ResponseTxn is { Succeeded: true } key ? 1 + CountWritten(key) : 0);
    }

    /// <param name="written">The keys that the transaction of the step has written.</param>
    public void Apply(RunStep step, int written, string user, string token, long timeMs)
    {
        ArgumentNullException.ThrowIfNull(step);
        List<RunRecord> runs = [.. _runs.Where(run => !step.Ends.Contains(run.Mark) && run.Mark != step.Run?.Mark)];
        if (step.Run is { } begun)
        {
            RunRecord record = begun.Clone();
            record.Intent ??= Array.Find(_runs, run => run.Mark == begun.Mark)?.Intent;
            (record.Done, record.User, record.Token, record.TimeMs) = (begun.Done + written, user, token, timeMs);
            runs.Add(record);
        }

        while (runs.Count > MaxRuns || (step.Run?.Intent is not null && runs.Sum(static run => run.CalculateSize()) > MaxBytes))
        {
            runs.RemoveAt(0);
        }

        _runs = [.. runs];
    }

    public void Restore(IEnumerable<RunRecord> runs) => _runs = [.. runs];
}
