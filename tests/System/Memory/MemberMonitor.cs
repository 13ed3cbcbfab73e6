using System.Globalization;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Memory;

/// <summary>Checks during a load that members answer, and that their anonymous resident memory, which a container counts, is within the limit.</summary>
internal sealed class MemberMonitor(ServerCluster cluster, int limitMiB)
{
    /// <summary>The manual's figures are those of the native file. A build also holds the runtime's compiler, and the code that this makes.</summary>
    private static readonly int CompilerMiB = ServerProgram.PublishedFile is null ? 96 : 0;

    private long _peakMiB;

    /// <summary>Members that the load kills or starts are checked from their first answer on.</summary>
    public async Task WatchAsync(Task load)
    {
        Task[] checks = [.. cluster.Members.Select(member => WatchAnswersAsync(member, load))];
        await WatchMemoryAsync(load);
        await Task.WhenAll([.. checks, load]);
        Assert.All(cluster.Members, member => Assert.True(member.IsRunning, $"{member.Name} has ended"));
        Assert.DoesNotContain("out of memory", cluster.Output, StringComparison.Ordinal);
        Assert.True(_peakMiB <= limitMiB + CompilerMiB, ToString());
    }

    public override string ToString() => $"the most anonymous resident memory of a member was {_peakMiB} MiB, with a limit of {limitMiB} MiB";

    private static Task<Task> PauseAsync(Task load, int milliseconds) =>
        Task.WhenAny(load, Task.Delay(milliseconds, TestContext.Current.CancellationToken));

    /// <summary>0 if the process has ended.</summary>
    private static long AnonymousMiBOf(int processId)
    {
        try
        {
            string? line = File.ReadLines($"/proc/{processId}/status").FirstOrDefault(text => text.StartsWith("RssAnon:", StringComparison.Ordinal));
            return line is null ? 0 : long.Parse(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) >> 10;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>A probe may have to wait for a connection, or meet a member that is starting. A member that hangs answers none.</summary>
    private static async Task WatchAnswersAsync(ClusterMember member, Task load)
    {
        while (!load.IsCompleted)
        {
            await Eventually.TrueAsync($"/livez of {member.Name}", async () => !member.IsRunning || await IsAliveAsync(member));
            await PauseAsync(load, 500);
        }
    }

    private static async Task<bool> IsAliveAsync(ClusterMember member)
    {
        try
        {
            using HttpResponseMessage response = await member.Process.Http.GetAsync(new Uri("/livez", UriKind.Relative), TestContext.Current.CancellationToken);
            return response.IsSuccessStatusCode;
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return false;
        }
    }

    private async Task WatchMemoryAsync(Task load)
    {
        while (!load.IsCompleted)
        {
            _peakMiB = Math.Max(_peakMiB, cluster.Members.Max(member => AnonymousMiBOf(member.ProcessId)));

            // The load would go on until its deadline, and then report only that it got no answer.
            Assert.All(
                cluster.Members.Where(member => !member.IsRunning),
                member => Assert.False(member.Process.Output.Contains("out of memory", StringComparison.Ordinal), $"{member.Name} ran out of memory; {this}"));
            await PauseAsync(load, 50);
        }
    }
}
