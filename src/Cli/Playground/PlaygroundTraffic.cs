using System.Globalization;
using WebEtcd.Shared.Services;

namespace WebEtcd.Cli.Playground;

/// <summary>
/// Writes small values at a fixed rate, to show whether acknowledged writes survive an experiment. It uses a few keys again
/// and again, so the store does not grow.
/// </summary>
/// <param name="put">Writes a value to a key with a user's token, or null. Returns the error message; null for success.</param>
internal sealed class PlaygroundTraffic(Func<string, string, string?, Task<string?>> put, TimeProvider time) : IDisposable
{
    public const string Prefix = "/playground/traffic/";

    private const int KeyCount = 20;
    private const int MaxAttempts = 3;
    private static readonly TimeSpan TimerInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _runLock = new();
    private CancellationTokenSource? _runCancellation;
    private readonly int[] _isKeyBusy = new int[KeyCount];
    private int _writesPerSecond;
    private long _lastNumber;
    private long _successCount;
    private long _failureCount;
    private long _lastWriteTicks;
    private volatile string? _lastProblem;

    public PlaygroundTrafficView View =>
        new(Volatile.Read(ref _writesPerSecond), Interlocked.Read(ref _successCount), Interlocked.Read(ref _failureCount), _lastProblem)
        {
            LastWrite = Interlocked.Read(ref _lastWriteTicks) is > 0 and long ticks ? TimeSpan.FromTicks(ticks) : null,
        };

    /// <summary>Changes the rate; 0 stops the writes. Returns the message to show.</summary>
    /// <param name="userToken">Token of the user with whose rights the values are written; null if authentication is off.</param>
    public string SetRate(int perSecond, string? userToken = null)
    {
        lock (_runLock)
        {
            _runCancellation?.Cancel();
            _runCancellation?.Dispose();
            _runCancellation = null;
            Volatile.Write(ref _writesPerSecond, perSecond);
            _lastProblem = null;
            if (perSecond == 0)
            {
                return "The write traffic is off.";
            }

            _runCancellation = new CancellationTokenSource();
            CancellationToken stopping = _runCancellation.Token;
            _ = Task.Run(() => RunAsync(perSecond, userToken, stopping), CancellationToken.None);
            return $"{perSecond.ToString(CultureInfo.InvariantCulture)} values a second are written under {Prefix}.";
        }
    }

    /// <summary>
    /// Writes a value at once. Tries several times, because each time another node gets it, and one may be starting. Returns
    /// the last error message; null for success.
    /// </summary>
    public async Task<string?> TryWriteAsync(string? userToken)
    {
        string? problem = null;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            problem = await put($"{Prefix}{0:d2}", ValueOf(Interlocked.Increment(ref _lastNumber)), userToken);
            if (problem is null)
            {
                return null;
            }
        }

        return problem;
    }

    /// <param name="problem">The error message; null for success.</param>
    public void CountWrite(string? problem) => Interlocked.Increment(ref problem is null ? ref _successCount : ref _failureCount);

    public void Dispose() => SetRate(0);

    private async Task RunAsync(int perSecond, string? userToken, CancellationToken stopping)
    {
        using PeriodicTimer timer = new(TimerInterval, time);
        long startedAt = time.GetTimestamp();
        long startedWrites = 0;
        try
        {
            while (await timer.WaitForNextTickAsync(stopping))
            {
                // Writes that WriteAsync skips also count as started, so they are not repeated later.
                for (long dueWrites = (long)(time.GetElapsedTime(startedAt).TotalSeconds * perSecond); startedWrites < dueWrites; startedWrites++)
                {
                    _ = WriteAsync(userToken, stopping);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The rate was changed, or the playground stops.
        }
    }

    /// <summary>Writes the next value. Skips it if the last write to the same key has no response yet, so that the numbers in a key only increase.</summary>
    private async Task WriteAsync(string? userToken, CancellationToken stopping)
    {
        long number = Interlocked.Increment(ref _lastNumber);
        int key = (int)(number % KeyCount);
        if (Interlocked.Exchange(ref _isKeyBusy[key], 1) == 1)
        {
            return;
        }

        long startedAt = time.GetTimestamp();
        string? problem = await put($"{Prefix}{key:d2}", ValueOf(number), userToken);
        Interlocked.Exchange(ref _lastWriteTicks, time.GetElapsedTime(startedAt).Ticks);
        lock (_runLock)
        {
            // A write can fail seconds after the traffic was turned off, and then no later write would clear its error.
            if (!stopping.IsCancellationRequested)
            {
                _lastProblem = problem;
            }
        }

        CountWrite(problem);
        Volatile.Write(ref _isKeyBusy[key], 0);
    }

    private string ValueOf(long number) => $$"""{"number":{{number}},"at":"{{time.GetUtcNow().ToString("O", CultureInfo.InvariantCulture)}}"}""";
}
