using System.Diagnostics;

namespace WebEtcd.SystemTests.Harness;

/// <summary>Waits for a state of other processes.</summary>
internal static class Eventually
{
    /// <summary>Long enough for a machine under load, on which the start of a process can take a minute.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(3);

    private const int MinPauseMs = 20;
    private const int MaxPauseMs = 200;

    /// <summary>Repeats a query until it has a result; fails the test if that takes too long.</summary>
    /// <param name="what">The expected state, for the failure message.</param>
    /// <param name="probe">Returns null while there is no result.</param>
    public static async Task<T> GetAsync<T>(string what, Func<Task<T?>> probe, TimeSpan? deadline = null)
        where T : class
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            if (await probe() is { } answer)
            {
                return answer;
            }
            Assert.True(clock.Elapsed < (deadline ?? Deadline), $"{what}: not within {(deadline ?? Deadline).TotalSeconds} s");

            // A long wait asks less often, since each query takes processor time from the tests that run beside it.
            await Task.Delay(Math.Clamp((int)clock.ElapsedMilliseconds / 20, MinPauseMs, MaxPauseMs));
        }
    }

    /// <summary>Repeats a query until it is true; fails the test if that takes too long.</summary>
    public static Task TrueAsync(string what, Func<Task<bool>> probe, TimeSpan? deadline = null)
        => GetAsync(what, async () => await probe() ? what : null, deadline);

    /// <summary>Waits for a text in the output of a process. A line arrives some time after the change that it reports.</summary>
    public static Task PrintedAsync(string text, Func<string> output) =>
        TrueAsync($"'{text}' in the output", () => Task.FromResult(output().Contains(text, StringComparison.Ordinal)));
}
