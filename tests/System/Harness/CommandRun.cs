using System.Diagnostics;
using System.Text;

namespace WebEtcd.SystemTests.Harness;

/// <summary>The result of a program that has ended.</summary>
internal sealed record CommandRun(int ExitCode, string Output, string Errors)
{
    private static readonly TimeSpan DefaultDeadline = Eventually.Deadline;

    /// <summary>Runs a program; fails the test if it does not end in time.</summary>
    public static async Task<CommandRun> OfAsync(string file, IEnumerable<string> arguments, string? input = null, TimeSpan? deadline = null)
    {
        using Process process = Start(file, arguments);
        Task<(string, string)> printed = process.ReadAllTextAsync();
        await WriteInputAsync(process, input ?? "");
        using var patience = new CancellationTokenSource(deadline ?? DefaultDeadline);
        try
        {
            await process.WaitForExitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            Assert.Fail($"{file} {string.Join(' ', arguments)} did not end within {(deadline ?? DefaultDeadline).TotalSeconds} s: {await printed}");
        }
        (string output, string errors) = await printed;
        return new CommandRun(process.ExitCode, output, errors);
    }

    /// <summary>Runs a program until it has printed a number of lines, and kills it.</summary>
    public static async Task<CommandRun> UntilLinesAsync(string file, IEnumerable<string> arguments, int lines, Func<Task>? whileRunning)
    {
        using Process process = Start(file, arguments);
        try
        {
            Task<string> errors = process.StandardError.ReadToEndAsync();
            Task feeding = whileRunning?.Invoke() ?? Task.CompletedTask;
            using var patience = new CancellationTokenSource(DefaultDeadline);
            var output = new StringBuilder();
            bool ended = false;
            try
            {
                for (int i = 0; i < lines && !ended; i++)
                {
                    string? line = await process.StandardOutput.ReadLineAsync(patience.Token);
                    ended = line is null;
                    output.Append(line).Append('\n');
                }
            }
            catch (OperationCanceledException)
            {
                output.Append($"(no further line within {DefaultDeadline.TotalSeconds} s)\n");
            }
            await feeding;
            if (!ended)
            {
                process.Kill();
            }
            await process.WaitForExitAsync();
            return new CommandRun(ended ? process.ExitCode : 0, output.ToString(), await errors);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill();
            }
        }
    }

    private static async Task WriteInputAsync(Process process, string input)
    {
        try
        {
            await using StreamWriter writer = process.StandardInput;
            await writer.WriteAsync(input);
        }
        catch (IOException)
        {
            // The program has ended without reading its input.
        }
    }

    private static Process Start(string file, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(file, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            // UTF-8 without a byte order mark, which would be input of the program.
            StandardInputEncoding = new UTF8Encoding(false),
        };
        foreach (string? variable in start.Environment.Keys.Where(name => name.StartsWith("ETCD", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(variable);
        }
        return Process.Start(start) ?? throw new InvalidOperationException($"cannot start {file}");
    }
}
