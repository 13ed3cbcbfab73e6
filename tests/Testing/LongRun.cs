using System.Globalization;

namespace WebEtcd.Testing;

/// <summary>The size of random tests: small with <c>dotnet test</c>, large with <c>dotnet test tests/System</c>, which sets <see cref="Variable"/>.</summary>
public static class LongRun
{
    /// <summary>1 for a long run.</summary>
    public const string Variable = "WEBETCD_LONG_RUN";

    /// <summary>The message of a test that only a long run contains.</summary>
    public const string SkipMessage = "takes long: runs with tests/System";

    public static bool IsChosen => Environment.GetEnvironmentVariable(Variable) == "1";

    /// <summary>Returns the number for this run.</summary>
    /// <param name="quick">The number for a quick run.</param>
    /// <param name="large">The number for a long run.</param>
    /// <param name="variable">An environment variable that overrides the number.</param>
    public static int Count(int quick, int large, string? variable = null)
    {
        if (variable is not null && Environment.GetEnvironmentVariable(variable) is { Length: > 0 } chosen)
        {
            return int.Parse(chosen, CultureInfo.InvariantCulture);
        }

        return IsChosen ? large : quick;
    }
}
