using System.Globalization;

namespace WebEtcd.Testing;

/// <summary>The size of random tests: quick with <c>dotnet test</c>, medium when <c>tests/System</c> starts them, large on request.</summary>
public static class LongRun
{
    /// <summary>1 for a long run, <see cref="Medium"/> for a medium one. Only <see cref="Gate"/> knows the value "gate".</summary>
    public const string Variable = "WEBETCD_LONG_RUN";

    public const string Medium = "medium";

    /// <summary>The message of a test that a quick run leaves out.</summary>
    public const string SkipMessage = "takes long: runs with tests/System";

    public static bool IsChosen => Environment.GetEnvironmentVariable(Variable) == "1";

    public static bool IsQuick => !IsChosen && Environment.GetEnvironmentVariable(Variable) != Medium;

    /// <summary>Returns the number for this run.</summary>
    /// <param name="variable">An environment variable that overrides the number.</param>
    public static int Count(int quick, int medium, int large, string? variable = null)
    {
        if (variable is not null && Environment.GetEnvironmentVariable(variable) is { Length: > 0 } chosen)
        {
            return int.Parse(chosen, CultureInfo.InvariantCulture);
        }

        return IsChosen ? large : IsQuick ? quick : medium;
    }
}
