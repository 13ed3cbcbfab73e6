namespace WebEtcd.Dashboard.Sequences;

/// <summary>A participant of a sequence diagram.</summary>
/// <param name="Note">A word below the name, such as the role.</param>
/// <param name="Color">For <c>data-member</c>; null if the participant is no member.</param>
public sealed record SequenceLane(string Name, string Note, int? Color);

/// <summary>A step of a sequence diagram. Rows count from 1.</summary>
/// <param name="Lane">The lane that has the shape, from 0; -1 for none.</param>
/// <param name="Kind">Selects the shape in <see cref="StepShapes"/>, and its style.</param>
/// <param name="Stretches">For each lane, the classes of its line from this row to the next.</param>
public sealed record SequenceRow(int Lane, string Kind, string Time, string Text, string Detail, IReadOnlyList<string> Stretches)
{
    public string? TimeTitle { get; init; }

    /// <summary>Much of the diagram's time passes before the next row, so this row is taller.</summary>
    public bool IsBeforePause { get; init; }
}

/// <summary>A message in a sequence diagram. If only one of its ends was observed, both rows are the same.</summary>
/// <param name="FromLane">From 0; an arrow with a lane of -1 is not drawn.</param>
/// <param name="Kind">Selects the colour.</param>
public sealed record LaneArrow(int FromRow, int ToRow, int FromLane, int ToLane, string Kind)
{
    public bool IsDotted { get; init; }

    /// <summary>The receiver has not reported the message, so the arrow ends in a cross.</summary>
    public bool IsLost => ToRow == 0;
}
