namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Runs one vector, through the public interface of the core only.</summary>
internal sealed class VectorRunner
{
    private readonly ScriptedCluster _cluster = new();

    /// <summary>Applies the changes of the command "simple", beginning with an empty configuration.</summary>
    private readonly ScriptedMember _follower = new(1, new ConfState());

    /// <summary>Describes the first command whose facts differ from its expected output; null if none does.</summary>
    /// <exception cref="InvalidOperationException">A command is not supported, or the core has thrown.</exception>
    public static string? FindDifference(string script)
    {
        Command[] commands = [.. Command.ReadAll(script).Where(VectorCatalog.Applies)];
        if (commands is [])
        {
            throw new FormatException("the script has no command");
        }

        var runner = new VectorRunner();
        return commands.Select(runner.Compare).FirstOrDefault(difference => difference is not null);
    }

    private string? Compare(Command command)
    {
        string place = $"line {command.Line}, {command.Text}";
        try
        {
            Facts actual = Execute(command);
            string[] differences = [.. Facts.Differences(ExpectedOutput.Parse(command), actual)];
            return differences is [] ? null : $"{place}:\n{string.Join('\n', differences)}";
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{place}: {error.Message}", error);
        }
    }

    private Facts Execute(Command command) => command.Name switch
    {
        "vote" => Result(Majorities.RoleAfterVotes(command)),
        "committed" => Result(Majorities.CommitIndex(command)),
        "simple" => Result(ConfigurationFact.Of(_follower.Core.ApplyConfChange(Notation.ReadChange(command.Input)))),
        _ => _cluster.Execute(command),
    };

    private static Facts Result(object value)
    {
        var facts = new Facts();
        facts.Add(Topic.Result, value);
        return facts;
    }
}
