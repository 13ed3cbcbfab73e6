namespace WebEtcd.SystemTests.Harness;

/// <summary>Reads from /proc on which TCP ports a process listens.</summary>
internal static class ListeningPorts
{
    private const string Listening = "0A";

    /// <summary>In ascending order.</summary>
    public static int[] Of(int processId)
    {
        HashSet<string?> sockets = [.. Directory.GetFiles($"/proc/{processId}/fd").Select(file => new FileInfo(file).LinkTarget)];
        return
        [
            .. Directory.GetFiles($"/proc/{processId}/net", "tcp*")
                .SelectMany(File.ReadLines)
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Where(fields => fields[3] == Listening && sockets.Contains($"socket:[{fields[9]}]"))
                .Select(fields => Convert.ToInt32(fields[1].Split(':')[1], 16))
                .Distinct()
                .Order(),
        ];
    }
}
