namespace WebEtcd.Cli;

/// <summary>The surroundings of a command that uses an <see cref="EndpointLoop"/>.</summary>
internal sealed record Terminal(TextWriter Output, TextWriter Errors)
{
    public Func<string, string?>? Variables { get; init; }

    /// <summary>Reads the answer to a question; null if the input is not a terminal.</summary>
    public Func<string?>? ReadLine { get; init; }

    /// <summary>Whether <see cref="Output"/> shows ANSI colours.</summary>
    public bool HasColors { get; init; }

    public WaitLimits Limits { get; init; } = new();

    public static Terminal OfProcess() => new(Console.Out, Console.Error)
    {
        Variables = Environment.GetEnvironmentVariable,
        ReadLine = Console.IsInputRedirected ? null : Console.ReadLine,
        HasColors = !Console.IsOutputRedirected && AllowsColors(Environment.GetEnvironmentVariable),
    };

    /// <summary>The old console of Windows sets neither TERM nor WT_SESSION, and would print the codes.</summary>
    public static bool AllowsColors(Func<string, string?> variables) =>
        string.IsNullOrEmpty(variables("NO_COLOR")) && (variables("TERM") ?? variables("WT_SESSION")) is not (null or "dumb");
}

/// <summary>How long a command waits for members. A frozen member and then an outage take at most 28 seconds with these values.</summary>
internal sealed record WaitLimits
{
    /// <summary>For a login and the question whether a member serves.</summary>
    public TimeSpan Probe { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Between the probes that accompany a request.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>For finding a member that serves a request.</summary>
    public TimeSpan Outage { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Measures the <see cref="Outage"/>.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>For a request whose member answers its probes, but whose own connection may be lost.</summary>
    public TimeSpan Answer { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>For the next line of a stream. A member sends one at least every 15 seconds.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(40);

    /// <summary>Before a request or a round of the endpoints is repeated.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Between the lines that say that a command is still working.</summary>
    public TimeSpan Progress { get; init; } = TimeSpan.FromSeconds(5);
}
