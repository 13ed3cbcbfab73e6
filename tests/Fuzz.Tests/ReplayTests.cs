using WebEtcd.Fuzz.Tests.Engine;
using WebEtcd.Fuzz.Tests.Targets;

namespace WebEtcd.Fuzz.Tests;

/// <summary>Runs the seeds and the saved inputs of each target, without instrumentation.</summary>
public sealed class ReplayTests
{
    public static TheoryData<string> Names => [.. AllTargets.List.Select(target => target.Name)];

    [Fact]
    public void Each_target_has_a_file_of_inputs() =>
        Assert.Equal(
            AllTargets.List.Select(target => SavedInputs.PathOf(SavedInputs.Folder, target)).Order(StringComparer.Ordinal),
            Directory.GetFiles(SavedInputs.Folder).Order(StringComparer.Ordinal));

    [Theory]
    [MemberData(nameof(Names))]
    [Trait(Gate.Trait, Gate.Only)]
    public void Saved_inputs_are_accepted_or_refused(string name)
    {
        Target target = AllTargets.Named(name);
        byte[][] saved = [.. SavedInputs.Read(SavedInputs.PathOf(SavedInputs.Folder, target))];
        Assert.NotEmpty(saved);
        foreach (byte[] input in target.Seeds().Concat(saved).Append([]))
        {
            if (Record.Exception(() => target.Run(input)) is { } failure)
            {
                Assert.Fail($"The input {SavedInputs.Format(input)} fails: {failure}");
            }
        }
    }
}
