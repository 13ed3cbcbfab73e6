namespace WebEtcd.Dashboard.Pages.Elections;

/// <summary>
/// Positions in a sequence diagram: members side by side, time downwards. Each step has a line of its own instead of a place on a time scale, since votes take
/// milliseconds and timeouts seconds. A long wait is drawn as a break with its length. Labels have a column of their own at the right,
/// so that no arrow crosses them.
/// </summary>
public sealed class SequenceDiagramLayout
{
    private const double HeadHeight = 58;
    private const double LineHeight = 30;
    private const double BreakHeight = 30;
    private const double FootHeight = 26;
    private const double LabelsWidth = 300;
    private const double MinColumnWidth = 40;

    private readonly List<double> _lines = [];
    private readonly IReadOnlyList<SequenceStep> _steps;

    public SequenceDiagramLayout(SequenceDiagram sequence, IReadOnlyList<MemberTimeline> members, double width, double gutter)
    {
        _steps = sequence.Steps;
        Width = width;
        Gutter = gutter;
        Members = members;
        double y = HeadHeight + (LineHeight / 2);
        for (int i = 0; i < _steps.Count; i++)
        {
            if (i > 0 && _steps[i].At - _steps[i - 1].At >= LongWait)
            {
                Breaks.Add((y - (LineHeight / 2) + (BreakHeight / 2), _steps[i].At - _steps[i - 1].At));
                y += BreakHeight;
            }

            _lines.Add(y);
            y += LineHeight;
        }

        Height = y + FootHeight;
    }

    /// <summary>The shortest wait that is drawn as a break.</summary>
    public static TimeSpan LongWait { get; } = TimeSpan.FromMilliseconds(120);

    public double Width { get; }

    public double Height { get; }

    /// <summary>Width of the column of times at the left.</summary>
    public double Gutter { get; }

    public IReadOnlyList<MemberTimeline> Members { get; }

    public List<(double Y, TimeSpan Wait)> Breaks { get; } = [];

    public double ColumnWidth => (ColumnsEnd - Gutter) / Math.Max(1, Members.Count);

    /// <summary>The right edge of the columns of the members.</summary>
    public double ColumnsEnd => HasLabels ? Width - LabelsWidth : Width;

    public double LineOf(int step) => _lines[step - 1];

    public double XOf(int column) => Gutter + ((column + 0.5) * ColumnWidth);

    public int ColumnOf(ulong member)
    {
        for (int i = 0; i < Members.Count; i++)
        {
            if (Members[i].Member == member)
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>The roles of each member as stretches of its column.</summary>
    public IEnumerable<(int Column, double Top, double Bottom, RoleSpan Span)> Stretches()
    {
        if (_steps.Count == 0)
        {
            yield break;
        }

        for (int column = 0; column < Members.Count; column++)
        {
            foreach (RoleSpan span in Members[column].Spans)
            {
                double top = YOf(span.From);
                double bottom = YOf(span.Until);
                if (bottom - top > 0.5)
                {
                    yield return (column, top, bottom, span);
                }
            }
        }
    }

    /// <summary>Whether there is room for the column of labels.</summary>
    public bool HasLabels => Width - Gutter - LabelsWidth >= Members.Count * MinColumnWidth;

    /// <summary>Whether columns are wide enough for a role with its term.</summary>
    public bool HasLongRoles => ColumnWidth >= 100;

    /// <summary>The position of a moment: the line of the step at that time, or interpolated between two steps.</summary>
    private double YOf(DateTimeOffset moment)
    {
        if (moment < _steps[0].At)
        {
            return HeadHeight - 8;
        }

        for (int i = _steps.Count - 1; i >= 0; i--)
        {
            if (_steps[i].At <= moment)
            {
                if (i == _steps.Count - 1)
                {
                    return moment == _steps[i].At ? _lines[i] : Height - FootHeight + 12;
                }

                double fraction = (moment - _steps[i].At) / (_steps[i + 1].At - _steps[i].At);
                return _lines[i] + (fraction * (_lines[i + 1] - _lines[i]));
            }
        }

        return HeadHeight - 8;
    }
}

/// <summary>SVG paths around the point 0 0, one for each kind of step, so that steps can be told apart without colours.</summary>
internal static class StepShapes
{
    public static string Of(string kind) => kind switch
    {
        // A star, as for the leader on other pages.
        "leads" => "M0 -9 2.6 -3 9 -2.4 4.1 1.9 5.6 8.3 0 4.9 -5.6 8.3 -4.1 1.9 -9 -2.4 -2.6 -3Z",
        "timeout" => "M-6 -7 H6 L0 0 Z M0 0 L6 7 H-6 Z",
        "campaigns" => "M0 -7.5 L8 6.5 H-8 Z",
        "grants" => "M0 -8 a8 8 0 1 0 .01 0Z M-3.8 .3 -1 3 4 -2.6",
        "refuses" => "M0 -8 a8 8 0 1 0 .01 0Z M-3.2 -3.2 3.2 3.2 M3.2 -3.2 -3.2 3.2",
        "steps-down" => "M0 7.5 L8 -6.5 H-8 Z",
        "gives-up" => "M-6 -6 H6 V6 H-6 Z M-3 -3 3 3 M3 -3 -3 3",
        "transfer" => "M0 -8 8 0 0 8 -8 0 Z",
        "follows" => "M0 -5.5 a5.5 5.5 0 1 0 .01 0Z",
        "heard" => "M0 -3.5 a3.5 3.5 0 1 0 .01 0Z",
        _ => "M-5 -2.5 H5 V2.5 H-5 Z",
    };

    public static IReadOnlyList<(string Kind, string Meaning)> Legend { get; } =
    [
        ("timeout", "election timeout"),
        ("campaigns", "asks for votes"),
        ("grants", "grants its vote"),
        ("refuses", "refuses its vote"),
        ("leads", "becomes leader"),
        ("follows", "follows the leader"),
        ("steps-down", "steps down or loses its leader"),
        ("transfer", "transfers leadership"),
    ];
}
